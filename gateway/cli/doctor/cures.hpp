#pragma once
// The lines that mend what `streamld doctor` finds, for the proxies that it knows. Pure; any
// thread.

#include "cli/doctor/finding.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace streamld::app::doctor {

enum class cause {
    no_gateway,            // The proxy reaches none.
    buffering,             // Events are held back.
    idle_cut,              // Streams end when nothing happens.
    compression,           // Of event streams.
    no_upgrade,            // WebSocket.
    lost_header,           // `detail` is its name.
    lost_host,             // Host is not the one that the browser sent.
    body_limit,            // `detail` is what the gateway takes, in MB.
    changed_path,          // Percent-encoded characters do not arrive unchanged.
    changed_prefixed_path, // The same under a path prefix; `detail` is the prefix.
    no_http2,
};

/// `proxy`: "nginx", "Caddy", "HAProxy", "Apache" or "Traefik"; empty: those of all.
[[nodiscard]] std::vector<cure>
cures_of(cause why, std::string_view proxy, const std::string& detail = {});

/// Which one has answered, by its Server and Via headers; empty where they do not tell.
[[nodiscard]] std::string_view proxy_named_in(std::string_view server, std::string_view via);

} // namespace streamld::app::doctor
