#pragma once
// The thread that makes a gateway a mirror: it asks upstream, stores the answer and asks again, and
// outlasts every failure of either side. Owned by the gateway, and called on the main thread.

#include "app/config.hpp"
#include "app/remote/connection.hpp"
#include "mirror/copier.hpp"

#include <thread>

namespace streamld::app {

class mirror_thread {
public:
    mirror_thread(const config& settings, mirror::store_links links);

    void start();

    void stop() noexcept { thread_.request_stop(); }

    /// Behind stop(), and before the engine closes.
    boost::asio::awaitable<void> join();

    [[nodiscard]] const mirror::status& status() const noexcept { return status_; }

private:
    void run(const std::stop_token& stop);
    void copy_once(const std::stop_token& stop);
    void recover(const std::string& cause, const std::stop_token& stop);

    const mirror::settings settings_;
    mirror::status status_;
    mirror::local_store here_;
    mirror::copier copier_;
    std::optional<remote::connection> upstream_;
    int failures_ = 0; // In a row.
    std::string told_cause_;
    std::chrono::steady_clock::time_point told_at_;
    std::atomic<bool> has_ended_{false};
    std::jthread thread_;
};

} // namespace streamld::app
