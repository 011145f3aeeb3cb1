#pragma once
// The checks for a proxy that rewrites paths, as one that serves the gateway under a path prefix
// must. They contact only the host that the user named. Any thread; they throw
// http_client::no_answer.

#include "cli/doctor/checks.hpp"

namespace streamld::app::doctor {

/// Checks that the URLs in the gateway's Link and Location headers lead back to the gateway.
[[nodiscard]] finding check_links(const patient& who);

/// Checks that percent-encoded characters in a stream name arrive unchanged.
[[nodiscard]] finding check_stream_names(const patient& who);

} // namespace streamld::app::doctor
