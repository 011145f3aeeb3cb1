#pragma once
// Runs a blocking job on its own thread. `Job` has run(std::stop_token), which must not throw, and
// can have metrics(metrics_filter). The thread always ends before the job is destroyed.

#include "base/background_service.hpp"
#include "base/nothrow.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <condition_variable>
#include <thread>

namespace streamld::app {

/// Returns false as soon as the job is asked to stop.
inline bool sleep_unless_stopped(const std::stop_token& stop, std::chrono::milliseconds time) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

template <class Job>
class threaded_service final : public background_service {
public:
    template <class... Arguments>
    explicit threaded_service(Arguments&&... arguments)
        : job(std::forward<Arguments>(arguments)...) {}

    void start() override {
        thread_ = std::jthread([this](const std::stop_token& stop) {
            job.run(stop);
            has_ended_ = true;
        });
    }

    void stop() override { thread_.request_stop(); }

    /// This does not block, because the main thread must still handle a second SIGTERM.
    boost::asio::awaitable<void> join() override {
        const auto loop = co_await boost::asio::this_coro::executor;
        while (is_running()) {
            boost::asio::steady_timer timer(loop, std::chrono::milliseconds(1));
            co_await timer.async_wait(nothrow);
        }
    }

    [[nodiscard]] std::string metrics([[maybe_unused]] const metrics_filter& is_visible
    ) const override {
        if constexpr (requires { &Job::metrics; }) return job.metrics(is_visible);
        return {};
    }

    [[nodiscard]] bool is_running() const noexcept { return thread_.joinable() && !has_ended_; }

    Job job;

private:
    std::atomic<bool> has_ended_{false};
    std::jthread thread_;
};

} // namespace streamld::app
