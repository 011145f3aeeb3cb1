#pragma once
// Lets a long loop in a coroutine give way to the other requests of its shard. The loop tests
// is_over() after each step, and then awaits yield(). Single thread.

#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <chrono>

namespace streamld {

class time_slice {
public:
    [[nodiscard]] bool is_over() const noexcept { return clock::now() >= end_; }

    /// Starts the next slice after the shard has run the work that is ready.
    boost::asio::awaitable<void> yield() {
        const auto executor = co_await boost::asio::this_coro::executor;
        co_await boost::asio::post(executor, boost::asio::use_awaitable);
        end_ = clock::now() + length;
    }

private:
    using clock = std::chrono::steady_clock;

    static constexpr std::chrono::microseconds length{500};

    clock::time_point end_ = clock::now() + length;
};

} // namespace streamld
