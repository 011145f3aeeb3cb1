#pragma once
// Awaits an end that blocks (threads are joined) on a thread of its own, which the destructor
// collects.

#include "store/common/worker.hpp"

#include <boost/asio/awaitable.hpp>

#include <mutex>
#include <thread>
#include <utility>

namespace streamld::store {

class closer {
public:
    closer() = default;
    closer(const closer&) = delete;
    closer& operator=(const closer&) = delete;

    ~closer() {
        if (thread_.joinable()) thread_.join();
    }

    /// May be called again; `stop` must allow that.
    template <class Stop>
    boost::asio::awaitable<void> run(Stop stop) {
        auto start = [this, stop = std::move(stop)](completion<nothing> done) mutable {
            const std::lock_guard lock(mutex_);
            if (thread_.joinable()) thread_.join();
            auto ending = [stop = std::move(stop), done = std::move(done)]() mutable {
                stop();
                done.succeed({});
            };
            thread_ = std::thread(std::move(ending));
        };
        co_await await_completion<nothing>(std::move(start));
    }

private:
    std::mutex mutex_;
    std::thread thread_;
};

} // namespace streamld::store
