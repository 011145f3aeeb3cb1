#include "hub/reads/page_allowance.hpp"

#include <utility>

namespace streamld {

page_allowance::share::share(page_allowance& owner, std::size_t bytes) noexcept
    : owner_(owner), charge_(owner.limits_.memory) {
    count(bytes);
}

void page_allowance::share::count(std::size_t bytes) noexcept {
    owner_.used_bytes_ = owner_.used_bytes_ - std::exchange(bytes_, bytes) + bytes;
    charge_.set(memory_use::response, bytes);
}

/// A page's size is known only after the read, so a quarter of the room is left for hold().
std::unique_ptr<page_allowance::share> page_allowance::reserve(read_scale wanted) {
    const std::size_t bytes = 2 * limits_.page_bytes_max; // With the envelopes.
    if (!wanted.may_buffer || used_bytes_ + bytes > limits_.buffered_bytes_max / 4 * 3)
        return nullptr;
    if (limits_.memory != nullptr && bytes > limits_.memory->spare_bytes()) return nullptr;
    return std::make_unique<share>(*this, bytes);
}

std::unique_ptr<page_allowance::share>
page_allowance::hold(std::shared_ptr<void> page, std::size_t bytes) {
    constexpr std::chrono::seconds lifetime{2};
    if (used_bytes_ + bytes > limits_.buffered_bytes_max) return nullptr;
    auto held = std::make_unique<share>(*this, bytes);
    held->page = std::move(page);
    held->expires_at_ = clock::now() + lifetime;
    held_.push_back(*held);
    return held;
}

void page_allowance::expire(clock::time_point now) noexcept {
    for (; !held_.empty() && held_.front().expires_at_ <= now; held_.pop_front()) {
        held_.front().page.reset();
        held_.front().count(0);
    }
}

} // namespace streamld
