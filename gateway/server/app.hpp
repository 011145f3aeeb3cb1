#pragma once
// The process of `streamld serve`: its addresses, its signals, its end.

#include "config/config.hpp"

#include <functional>

namespace streamld::app {

/// Serves until SIGTERM or SIGINT; returns the exit status. A second signal ends the process at
/// once. SIGHUP reads the settings anew by `read_again`.
[[nodiscard]] int serve(const config& settings, std::function<config_result()> read_again);

} // namespace streamld::app
