#pragma once
// Detects that a group of files has changed and has then been unchanged for two seconds. It polls
// the files' metadata through symbolic links, which also works for Kubernetes volumes and network
// file systems. Single thread.

#include <chrono>
#include <string>
#include <vector>

namespace streamld::app {

class file_watch {
public:
    using clock = std::chrono::steady_clock;

    static constexpr std::chrono::seconds settle_time{2};

    /// Treats the files as loaded. Call it before reading them, so that no change is missed.
    void reset(const std::vector<std::string>& paths);

    /// Returns true once for each change that has settled, and for each retry that is due.
    [[nodiscard]] bool poll(const std::vector<std::string>& paths, clock::time_point now);

    /// Makes poll() return true at that time even if the files do not change.
    void retry_at(clock::time_point time) noexcept { due_at_ = time; }

private:
    std::string fingerprint_;
    clock::time_point due_at_ = clock::time_point::max();
};

} // namespace streamld::app
