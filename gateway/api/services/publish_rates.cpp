#include "api/services/publish_rates.hpp"

#include <algorithm>

namespace streamld::api {

bool publish_rates::admit(std::uint64_t publisher, clock::time_point now) {
    constexpr clock::duration second = std::chrono::seconds{1};
    const std::size_t limit = limit_.load(std::memory_order_relaxed);
    if (limit == 0) return true;
    const clock::duration pace = second / static_cast<clock::rep>(limit);
    const std::lock_guard lock{mutex_};
    if (due_.size() >= publishers_max) forget_the_punctual(now);
    clock::time_point& due = due_[publisher];
    const clock::time_point next = std::max(due, now) + pace;
    if (next - now > second) return false;
    due = next;
    return true;
}

/// More than can be remembered at the same time all begin anew.
void publish_rates::forget_the_punctual(clock::time_point now) {
    std::erase_if(due_, [now](const auto& each) { return each.second <= now; });
    if (due_.size() > publishers_max / 2) due_.clear();
}

} // namespace streamld::api
