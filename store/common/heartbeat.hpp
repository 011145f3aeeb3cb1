#pragma once
// Calls a function at regular intervals on its own thread, but never while the owner has paused it.
// It shows the database that the process is alive while the owner's thread is blocked. The
// destructor waits for a call in progress.

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace streamld::store {

class heartbeat {
public:
    /// `beat` must not throw.
    void
    start(std::chrono::milliseconds interval, std::function<void(const std::stop_token&)> beat) {
        thread_ = std::jthread([this, interval, beat = std::move(beat)](const std::stop_token& stop
                               ) {
            std::unique_lock lock(mutex_);
            std::condition_variable_any timer;
            while (!timer.wait_for(lock, stop, interval, [&stop] { return stop.stop_requested(); }))
                beat(stop);
        });
    }

    /// Waits for a call in progress.
    void stop() { thread_ = {}; }

    /// Waits for a call in progress, and prevents others until the result is destroyed.
    [[nodiscard]] std::unique_lock<std::mutex> pause() { return std::unique_lock(mutex_); }

private:
    std::mutex mutex_;
    std::jthread thread_;
};

} // namespace streamld::store
