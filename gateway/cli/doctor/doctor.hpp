#pragma once
// `streamld doctor URL`: does a gateway work through the proxy before it, and if not, which line
// mends that?

#include "cli/common/command.hpp"

namespace streamld::app {

[[nodiscard]] command doctor_command();

} // namespace streamld::app
