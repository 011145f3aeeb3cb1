#pragma once
// `streamld <command> ...`: which command, and what it says. Returns the exit status.

#include <span>

namespace streamld::app {

[[nodiscard]] int run_command(std::span<const char* const> arguments);

/// One line, "name version", for each library in the executable except SQLite. CMake generates it.
[[nodiscard]] const char* bundled_libraries();

} // namespace streamld::app
