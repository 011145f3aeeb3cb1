#include "hub/reads/history_allowance.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace streamld {

history_allowance::share::share(
    history_allowance& owner, history_use use, std::size_t bytes
) noexcept
    : owner_(owner), use_(use), charge_(owner.limits_.memory) {
    resize(bytes);
}

void history_allowance::share::resize(std::size_t bytes) noexcept {
    owner_.used_bytes_.at(std::to_underlying(use_)) += bytes - std::exchange(bytes_, bytes);
    charge_.set(memory_use::response, bytes);
}

void history_allowance::share::keep(
    std::shared_ptr<void> content, clock::duration lifetime
) noexcept {
    content_ = std::move(content);
    expires_at_ = clock::now() + lifetime;
    if (!is_linked()) owner_.expiring_.push_back(*this);
}

std::size_t history_allowance::unused_bytes(history_use use) const noexcept {
    constexpr std::array<std::size_t, 3> eighths_max{1, 3, 7}; // By use.
    const std::size_t bytes_max = limits_.history_bytes_max;
    const std::size_t own_max = bytes_max / 8 * eighths_max.at(std::to_underlying(use));
    const std::size_t own = used_bytes_.at(std::to_underlying(use));
    const std::size_t all = std::reduce(used_bytes_.begin(), used_bytes_.end());
    return std::min(own_max - std::min(own, own_max), bytes_max - std::min(all, bytes_max));
}

std::size_t history_allowance::free_bytes(history_use use) const {
    const std::size_t unused = unused_bytes(use);
    return limits_.memory == nullptr ? unused : std::min(unused, limits_.memory->spare_bytes());
}

/// A page's size is known only after the read, so some room is left for hold_page().
std::unique_ptr<history_allowance::share> history_allowance::reserve_page(read_scale wanted) {
    const std::size_t bytes = 2 * limits_.page_bytes_max; // With the envelopes.
    const bool has_room =
        wanted.may_buffer && bytes <= free_bytes(history_use::buffer) &&
        bytes + limits_.history_bytes_max / 32 <= unused_bytes(history_use::buffer);
    return has_room ? std::make_unique<share>(*this, history_use::buffer, bytes) : nullptr;
}

std::unique_ptr<history_allowance::share>
history_allowance::hold_page(std::shared_ptr<void> page, std::size_t bytes) {
    if (bytes > unused_bytes(history_use::buffer)) return nullptr;
    auto held = std::make_unique<share>(*this, history_use::buffer, bytes);
    held->keep(std::move(page), std::chrono::seconds(2));
    return held;
}

void history_allowance::expire(clock::time_point now) noexcept {
    expiring_.remove_and_dispose_if(
        [now](const share& each) { return each.expires_at_ <= now; },
        [](share* expired) {
            expired->content_.reset();
            expired->resize(0);
        }
    );
}

} // namespace streamld
