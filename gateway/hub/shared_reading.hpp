#pragma once
// A reading of the store that several wait for. It is finished exactly once, with a value or a
// fault. Each who waits holds a share of it. Single thread.

#include "base/wakeup.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/scope_exit.hpp>

#include <exception>
#include <list>
#include <utility>

namespace streamld {

template <class Value>
class shared_reading {
public:
    /// Awaits `read`, and wakes those who wait. False if it threw.
    boost::asio::awaitable<bool> serve(boost::asio::awaitable<Value> read) {
        try {
            value_ = co_await std::move(read);
        } catch (...) {
            fault_ = std::current_exception();
        }
        finish(std::move(value_), fault_);
        co_return !fault_;
    }

    void finish(Value value, std::exception_ptr fault) {
        value_ = std::move(value);
        fault_ = std::move(fault);
        is_done_ = true;
        for (wakeup* const one : waiting_)
            one->notify();
    }

    /// Throws what the reading threw.
    boost::asio::awaitable<Value> result(turn& owner) {
        wakeup done{owner};
        const auto at = waiting_.insert(waiting_.end(), &done);
        BOOST_SCOPE_EXIT_ALL(this, at) {
            waiting_.erase(at);
        };
        while (!is_done_)
            co_await done.wait();
        if (fault_) std::rethrow_exception(fault_);
        co_return value_;
    }

private:
    std::list<wakeup*> waiting_;
    Value value_{};
    std::exception_ptr fault_;
    bool is_done_ = false;
};

} // namespace streamld
