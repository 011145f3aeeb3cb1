#pragma once
// Explains a rejected request in terms of the command line. The gateway's details name HTTP
// parameters and curl options, which a command does not have. Pure; any thread.

#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"

#include <string>

namespace streamld::app {

/// Names the argument or option that caused the error. If none did, returns the error's own text.
[[nodiscard]] std::string explain_with_arguments(const refusal& error, const invocation& call);

} // namespace streamld::app
