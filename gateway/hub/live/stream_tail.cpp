#include "hub/live/stream_tail.hpp"

#include <boost/assert.hpp>

#include <algorithm>

namespace streamld {

stream_tail::stream_tail(std::string stream, tail_format format, frame_cache& cache)
    : stream_(std::move(stream)), format_(std::move(format)),
      filter_(format_.view ? std::make_unique<event_filter>() : nullptr), blocks_(cache) {}

tail_change stream_tail::place(offset_t head) {
    if (!is_placed_) restart(head);
    return head > last_ ? tail_change::hole : tail_change::known;
}

tail_change stream_tail::extend(block_ptr block, filter_batch* events) {
    if (!is_placed_) restart(block->first() - 1);
    if (block->last() <= last_) return tail_change::known;
    if (block->first() > last_ + 1) return tail_change::hole;
    if (block->first() <= last_ && !filter_) return tail_change::hole;
    const offset_t previous_last = std::exchange(last_, block->last());
    BOOST_ASSERT(!filter_ || events != nullptr);
    if (filter_) block = apply_view(*block, *events, previous_last);
    if (!block) return tail_change::extended;
    last_frame_ = block->last();
    blocks_.push_back(std::move(block));
    return tail_change::extended;
}

block_ptr stream_tail::apply_view(const frame_block& stored, filter_batch& events, offset_t after) {
    if (timer) {
        blocks_.reset(last_);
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
    blocks_.push_front(std::move(block));
    return true;
}

void stream_tail::restart(offset_t head) {
    blocks_.reset(head);
    if (filter_) filter_->reset();
    last_ = head;
    is_placed_ = true;
}

void stream_tail::invalidate() noexcept {
    subscribers.flush(); // A deletion must not overtake the last events.
    restart(0);
    is_placed_ = is_valid_ = false;
    notify_all();
}

store::stream_bounds stream_tail::known_bounds() const {
    store::stream_bounds known = bounds;
    if (known.exists) known.head = std::max(known.head, last_);
    return known;
}

std::pair<const block_ptr*, std::size_t> stream_tail::find_after(offset_t position) const {
    const block_ptr* block = blocks_.newest();
    if (filter_ && (block == nullptr || last_frame_ <= position)) return {};
    // Most readers need the newest block.
    if ((*block)->first() > position + 1) block = &blocks_.find_after(position);
    if (!filter_) return {block, static_cast<std::size_t>(position + 1 - (*block)->first())};
    std::size_t index = 0;
    while ((*block)->sequence(index) <= position)
        ++index;
    return {block, index};
}

void stream_tail::notify_extended(offset_t previous_last) noexcept {
    const bool is_awaited = std::exchange(wakes_on_any_event_, false);
    if (last_frame_ > previous_last || is_awaited || view().is_ended) notify_all();
}

} // namespace streamld
