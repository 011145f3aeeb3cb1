#include "buckets/scan_scheduler.hpp"

#include <utility>

namespace streamld {

void scan_scheduler::ticket::request(double remaining_work, wakeup& waiting) {
    auto& queue = owner_.queue_;
    if (has_turn_ && (queue.empty() || queue.begin()->first >= remaining_work)) return;
    release();
    waiting_ = &waiting;
    place_ = queue.emplace(remaining_work, this);
    owner_.grant_turns();
}

void scan_scheduler::ticket::stop_waiting() noexcept {
    if (place_) owner_.queue_.erase(*std::exchange(place_, {}));
}

void scan_scheduler::ticket::release() noexcept {
    stop_waiting();
    if (std::exchange(has_turn_, false)) --owner_.turns_;
    owner_.grant_turns();
}

void scan_scheduler::grant_turns() noexcept {
    for (; turns_ < turns_max_ && !queue_.empty(); ++turns_) {
        ticket& next = *queue_.begin()->second;
        next.stop_waiting();
        next.has_turn_ = true;
        next.waiting_->notify();
    }
}

} // namespace streamld
