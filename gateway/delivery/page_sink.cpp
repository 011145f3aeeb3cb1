#include "delivery/page_sink.hpp"

#include "base/websocket_frame.hpp"

namespace streamld {

void page_sink::frames(const frame_slice& slice) {
    const std::size_t first_count = count_ == 0 ? std::min(slice.to - slice.from, limit_) : 0;
    if (first_count > 0)
        items_.reserve(
            slice.block->bytes(slice.from, slice.from + first_count).size() + first_count
        );
    for (std::size_t i = slice.from; i < slice.to && count_ < limit_; ++i) {
        if (count_ > 0) items_ += ',';
        items_ += slice.block->bytes(i, i + 1);
        last_ = slice.block->sequence(i);
        ++count_;
    }
}

void page_sink::signal(const read_signal& signal) {
    if (signal.kind == signal_kind::caught_up) was_caught_up_ = true;
    if (signal.kind == signal_kind::stale) staleness_change_ = true;
    if (signal.kind == signal_kind::repaired) staleness_change_ = false;
    if (signal.kind == signal_kind::gap) gap_ = signal;
}

std::size_t
pattern_page_sink::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
        const feed_item& item = block->items()[i];
        const bool is_gap = item.kind == item_kind::trimmed || item.kind == item_kind::deleted;
        has_refused_item_ |= is_full_ || (is_gap && streams_.contains(item.stream));
        const std::string_view bytes = block->bytes(i, i + 1);
        if (has_refused_item_) return i;
        streams_.insert(item.stream);
        omitted_.add(item.omitted);
        list& into = is_one_list_ || item.kind == item_kind::event ? events_ : signals_;
        if (into.size++ > 0) into.json += ',';
        into.json += has_messages_ ? text_frame_payload(bytes) : bytes;
        is_full_ = into.size >= limit_ || into.json.size() >= bytes_max_;
    }
    return to;
}

} // namespace streamld
