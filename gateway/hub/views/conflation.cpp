#include "hub/views/conflation.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

conflation_timer::conflation_timer(
    boost::asio::io_context& loop, clock::duration interval, std::function<void()> on_tick
)
    : timer_(loop), interval_(interval), on_tick_(std::move(on_tick)) {}

void conflation_timer::set_newest(std::int64_t position) {
    newest_ = position;
    newest_at_tick_ = std::min(newest_at_tick_, position); // A restore moves it back.
    request_tick();
}

void conflation_timer::request_tick() {
    if (std::exchange(is_scheduled_, true)) return;
    timer_.expires_at(last_tick_ + interval_);
    timer_.async_wait([weak = weak_from_this()](boost::system::error_code) {
        const auto self = weak.lock();
        if (!self) return;
        self->is_scheduled_ = false;
        self->last_tick_ = clock::now();
        self->newest_at_tick_ = self->newest_;
        self->on_tick_();
    });
}

bool conflation_round::start_next(
    conflation_timer& timer, std::int64_t position, bool has_delivered
) {
    const bool is_new_tick = std::exchange(seen_tick_, timer.last_tick_) != timer.last_tick_;
    if (position >= timer.newest_) return false;
    const bool is_due = !has_delivered || timer.last_tick_ >= began_ + timer.interval_;
    if (!is_new_tick || !is_due || position >= timer.newest_at_tick_) {
        timer.request_tick();
        return false;
    }
    began_ = timer.last_tick_;
    end_ = timer.newest_at_tick_;
    return true;
}

} // namespace streamld
