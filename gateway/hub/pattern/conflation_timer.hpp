#pragma once
// Paces the conflated readers of one feed. It ticks only on request, and at most once per interval.
// Readers that start a round at the same tick share their reads. Single thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace streamld {

class conflation_timer : public std::enable_shared_from_this<conflation_timer> {
public:
    using clock = std::chrono::steady_clock;

    conflation_timer(
        boost::asio::io_context& loop, clock::duration interval, std::function<void()> on_tick
    )
        : timer_(loop), interval_(interval), on_tick_(std::move(on_tick)) {}

    /// Does nothing if a tick is already scheduled.
    void request_tick() {
        if (std::exchange(is_scheduled_, true)) return;
        timer_.expires_at(last_tick_ + interval_);
        timer_.async_wait([weak = weak_from_this()](boost::system::error_code) {
            const auto self = weak.lock();
            if (!self) return;
            self->is_scheduled_ = false;
            self->last_tick_ = clock::now();
            self->on_tick_();
        });
    }

    [[nodiscard]] clock::time_point last_tick() const noexcept { return last_tick_; }

private:
    boost::asio::steady_timer timer_;
    clock::duration interval_;
    std::function<void()> on_tick_;
    clock::time_point last_tick_ = clock::now() - interval_;
    bool is_scheduled_ = false;
};

} // namespace streamld
