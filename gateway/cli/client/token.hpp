#pragma once
// `streamld token make | sign | explain`. Returns the exit status.

#include "cli/common/command.hpp"

#include <string>

namespace streamld::app {

[[nodiscard]] int run_token(command_arguments arguments);

/// Reads a token from standard input, and the settings of a gateway as `streamld serve` does.
[[nodiscard]] int explain_token(command_arguments arguments);

/// 64 letters that nobody can guess. Throws std::system_error.
[[nodiscard]] std::string new_token();

} // namespace streamld::app
