#pragma once
// The rule for URLs from which the gateway takes keys: HTTPS, or plain HTTP on loopback. It uses
// libcurl's parser, so the host that is checked is the host that is contacted. Any thread.

#include <string>

namespace streamld::http_client {

/// True if the host is `localhost` or a loopback address.
[[nodiscard]] bool is_loopback_url(const std::string& text);

/// Returns `reference` as an absolute URL. `origin` is the URL whose response contained the
/// reference, if any; HTTPS never leads to HTTP. Throws std::invalid_argument, whose text continues
/// a sentence about the URL and does not repeat it.
[[nodiscard]] std::string secure_url(const std::string& reference, const std::string& origin = {});

} // namespace streamld::http_client
