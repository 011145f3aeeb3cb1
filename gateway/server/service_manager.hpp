#pragma once
// Tells systemd how the start, a reload and the end go, for units with Type=notify or notify-reload
// (sd_notify(3)). Without NOTIFY_SOCKET nobody asks, and nothing happens. A datagram of our own,
// since libsystemd would bring half a dozen libraries for it. Any thread.

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string_view>
#include <thread>

namespace streamld::app {

/// `state`: lines such as "READY=1". If systemd does not hear it, the gateway works all the same.
void tell_service_manager(std::string_view state) noexcept;

/// Requests are served from now on: after the start, and after each reload.
void tell_ready() noexcept;

/// A reload has begun; tell_ready() ends it.
void tell_reloading() noexcept;

/// The end has begun, and takes at most so long.
void tell_stopping(std::chrono::milliseconds limit) noexcept;

/// While it lives systemd goes on waiting for the start: opening a store may take long, where it is
/// recovered, migrated, or not up yet.
class start_extension {
public:
    explicit start_extension(std::string_view what);
    ~start_extension();
    start_extension(const start_extension&) = delete;
    start_extension& operator=(const start_extension&) = delete;

private:
    void repeat();

    std::mutex guard_;
    std::condition_variable end_;
    bool has_ended_ = false;
    std::thread thread_; // Only if somebody listens.
};

} // namespace streamld::app
