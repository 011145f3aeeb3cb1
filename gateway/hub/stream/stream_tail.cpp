#include "hub/stream/stream_tail.hpp"

#include <boost/assert.hpp>

#include <algorithm>

namespace streamld {

stream_tail::stream_tail(std::string stream, tail_format format)
    : stream_(std::move(stream)), format_(std::move(format)),
      filter_(format_.view ? std::make_unique<event_filter>() : nullptr) {}

stream_tail::~stream_tail() {
    BOOST_ASSERT(subscribers.size() == 0);
}

tail_change stream_tail::place(offset_t head) {
    if (!is_placed_) {
        is_placed_ = true;
        last_ = dropped_through_ = head;
        return tail_change::extended;
    }
    return head > last_ ? tail_change::hole : tail_change::known;
}

tail_change stream_tail::extend(block_ptr block, filter_batch* events) {
    if (!is_placed_) {
        is_placed_ = true;
        last_ = dropped_through_ = block->first() - 1;
    }
    if (block->last() <= last_) return tail_change::known;
    if (block->first() > last_ + 1) return tail_change::hole;
    if (block->first() <= last_ && !filter_) return tail_change::hole;
    const offset_t previous_last = std::exchange(last_, block->last());
    BOOST_ASSERT(!filter_ || events != nullptr);
    if (filter_) block = apply_view(*block, *events, previous_last);
    if (!block) return tail_change::extended;
    last_frame_ = block->last();
    memory_ += block->memory();
    blocks_.push_back(std::move(block));
    return tail_change::extended;
}

block_ptr stream_tail::apply_view(const frame_block& stored, filter_batch& events, offset_t after) {
    if (timer) {
        dropped_through_ = last_;
        timer->set_newest(last_);
        return nullptr;
    }
    std::optional<block_builder> builder;
    for (std::size_t i = 0; i < stored.size(); ++i) {
        if (stored.sequence(i) <= after) continue;
        const auto event = filter_->apply(*format_.view, events, i);
        if (!event) continue;
        if (!builder) builder.emplace(stream_, stored.epoch(), format_);
        builder->add(*event);
    }
    return builder ? builder->finish(stored.noticed_at()) : nullptr;
}

bool stream_tail::prepend(block_ptr block) {
    if (!is_placed_ || block->last() + 1 != view().first) return false;
    memory_ += block->memory();
    blocks_.push_front(std::move(block));
    return true;
}

std::size_t stream_tail::drop_oldest() {
    const std::size_t freed = blocks_.front()->memory();
    dropped_through_ = blocks_.front()->last();
    blocks_.pop_front();
    memory_ -= freed;
    return freed;
}

std::size_t stream_tail::expire() {
    std::size_t freed = 0;
    while (has_blocks() && blocks_.front()->last() <= expires_through_)
        freed += drop_oldest();
    expires_through_ = last_;
    return freed;
}

void stream_tail::restart(offset_t head) {
    blocks_.clear();
    memory_ = 0;
    if (filter_) filter_->reset();
    last_ = dropped_through_ = head;
    is_placed_ = true;
}

void stream_tail::abandon() noexcept {
    subscribers.flush(); // A deletion must not overtake the last events.
    restart(0);
    is_placed_ = false;
    is_abandoned_ = true;
    notify_all();
}

std::pair<const block_ptr*, std::size_t> stream_tail::find(offset_t sequence) const noexcept {
    // Most readers are near the end. The deque's back() is much slower than rbegin().
    const block_ptr& newest = *blocks_.rbegin();
    if (newest->first() <= sequence)
        return {&newest, static_cast<std::size_t>(sequence - newest->first())};
    const auto behind = std::upper_bound(
        blocks_.begin(),
        blocks_.end(),
        sequence,
        [](offset_t wanted, const block_ptr& block) { return wanted < block->first(); }
    );
    const block_ptr& block = *std::prev(behind);
    return {&block, static_cast<std::size_t>(sequence - block->first())};
}

std::pair<const block_ptr*, std::size_t> stream_tail::find_after(offset_t position) const noexcept {
    if (blocks_.empty() || (*blocks_.rbegin())->last() <= position) return {};
    const block_ptr& newest = *blocks_.rbegin();
    if (newest->first() == position + 1) return {&newest, 0};
    const block_ptr& block = *std::ranges::upper_bound(blocks_, position, {}, &frame_block::last);
    std::size_t index = 0;
    while (block->sequence(index) <= position)
        ++index;
    return {&block, index};
}

void stream_tail::notify_extended(offset_t previous_last) noexcept {
    const bool is_awaited = std::exchange(wakes_on_any_event_, false);
    if (last_frame_ > previous_last || is_awaited || view().is_ended) notify_all();
}

} // namespace streamld
