#pragma once
// When the watcher looks again after a signal. Pure.
//
// The file is written before the commit is visible (between the two lies the other program's
// fsync), so one look after the signal is not enough. Until a commit is seen, a look follows when a
// sixteenth more time has passed since the signal, so that slow disks are served in proportion. Nor
// may the looks end with the first commit seen: that may have been the one before, and the next
// would be found by the fallback poll only.

#include <chrono>
#include <optional>

namespace streamld::store::sqlite {

/// `since`: the time since the signal or, once `is_seen`, since its commit was seen. Nothing: wait
/// for the next signal.
[[nodiscard]] std::optional<std::chrono::microseconds>
next_pause(std::chrono::microseconds since, bool is_seen) noexcept;

} // namespace streamld::store::sqlite
