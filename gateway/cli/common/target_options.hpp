#pragma once
// Selects the gateway that a command connects to, and the token that it sends. Main thread.

#include "cli/common/command.hpp"
#include "http_client/target.hpp"

#include <string>

namespace streamld::app {

/// Reads --url, --ca and --token-file. The defaults are STREAMLD_URL and STREAMLD_TOKEN, and then
/// the listen address in this machine's settings. Throws usage_error, which never quotes a token.
[[nodiscard]] http_client::target read_target(const invocation& call);

/// Tells a user who got status 401 how to send a token, and where the Debian package has put one.
[[nodiscard]] std::string token_advice();

} // namespace streamld::app
