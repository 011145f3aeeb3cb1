#pragma once
// The pauses of one shard's coroutines, which all end when its drain begins. Single thread.

#include "base/nothrow.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/scope_exit.hpp>

#include <list>

namespace streamld {

class pause_list {
public:
    explicit pause_list(boost::asio::io_context& loop) noexcept : loop_(loop) {}

    boost::asio::awaitable<void> pause(std::chrono::milliseconds time) {
        const auto timer = timers_.emplace(timers_.end(), loop_, time);
        BOOST_SCOPE_EXIT_ALL(this, timer) {
            timers_.erase(timer);
        };
        co_await timer->async_wait(nothrow);
    }

    void end_all() {
        for (boost::asio::steady_timer& timer : timers_)
            timer.cancel();
    }

private:
    boost::asio::io_context& loop_;
    std::list<boost::asio::steady_timer> timers_;
};

} // namespace streamld
