#pragma once

// Ctrl-C and its kin, for commands that end in order: they ask here whether to go on.

namespace streamld::app {

/// From now on the first SIGINT, SIGTERM or SIGHUP is only noted; the next one ends the program. A
/// SIGHUP that is ignored (nohup) stays so.
void catch_stop_signals();

[[nodiscard]] bool is_stop_wanted() noexcept;

} // namespace streamld::app
