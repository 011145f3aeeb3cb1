#pragma once
// The commands that take the settings of a gateway as their options. Main thread.

#include "cli/common/command.hpp"

namespace streamld::app {

[[nodiscard]] command serve_command();
[[nodiscard]] command mirror_command();
[[nodiscard]] command check_command();
[[nodiscard]] command health_command();

} // namespace streamld::app
