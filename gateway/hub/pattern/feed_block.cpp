#include "hub/pattern/feed_block.hpp"

#include "base/heap_bytes.hpp"
#include "base/json_string.hpp"
#include "base/websocket_frame.hpp"
#include "encoding/cloud_events.hpp"

namespace streamld {

namespace {

journal_place place_behind(const store::journal_entry& entry, offset_t sequence) {
    return {entry.position, sequence < entry.through ? sequence : store::offset_max};
}

/// What a message of a pattern has more than one of a single stream.
std::string feed_members(const feed_key& feed, std::string_view position) {
    std::string members = R"(,"match":)";
    append_json_string(members, feed.pattern.text);
    return members.append(R"(,"position":")").append(position).append("\"");
}

bool is_before_start(
    const journal_position& from, const store::journal_entry& entry, const store::event_view& event
) {
    return entry.position <= from.began && event.created_at_ms() < from.since;
}

/// The cause of the piece's `trimmed` gap. Empty if it has none.
store::omissions losses_of(const journal_position& from, const journal_slice::piece& piece) {
    using enum store::reader_kind;
    const auto table_kind = from.allows_lost_rows ? partial_table : table;
    const auto verdict = piece.judge(from.place.table_stream ? table_kind : log);
    // The trimmed events are older than the first one that is left.
    const auto& left = piece.events;
    if (!verdict.has_gap() || (!left.empty() && is_before_start(from, piece.entry, left.front())))
        return {};
    return verdict.omitted;
}

} // namespace

read_signal signal_of(item_kind kind, const journal_slice::piece& piece) {
    const store::journal_entry& entry = piece.entry;
    if (kind == item_kind::ended)
        return {
            signal_kind::ended, entry.stream, entry.through, {.is_abandoned = entry.is_abandoned}};
    const store::stream_bounds bounds = piece.page ? piece.page->bounds : store::stream_bounds();
    read_signal gap = stream_gap(entry.stream, store::verdict::trimmed, bounds);
    gap.cursor = entry.position;
    if (kind == item_kind::deleted) {
        gap.reason = store::verdict::foreign;
        gap.bounds.head = gap.bounds.horizon = entry.through;
        gap.is_deleted = true;
    }
    return gap;
}

void feed_block::add(
    const feed_key& feed,
    const journal_position& from,
    const journal_slice::piece& piece,
    event_filter& filter,
    filter_batch& events
) {
    const store::journal_entry& entry = piece.entry;
    const bool is_table = from.place.table_stream.has_value();
    if (entry.kind == store::journal_kind::end)
        return add_signal(feed, from, item_kind::ended, piece);
    if (entry.kind == store::journal_kind::deletion) {
        filter.reset();
        return add_signal(feed, from, item_kind::deleted, piece);
    }
    if (const auto lost = losses_of(from, piece); !lost.empty()) {
        filter.reset();
        add_signal(feed, from, item_kind::trimmed, piece);
        items_.back().omitted = lost;
        items_.back().is_first_of_stream = entry.after == 0;
    }
    // These are set only for a matching event, because most feeds with a filter get none.
    std::optional<block_builder> builder;
    journal_position at;
    for (std::size_t i = 0; i < piece.events.size(); ++i) {
        const store::event_view& stored = piece.events[i];
        if (is_before_start(from, entry, stored)) continue;
        const auto event = filter.apply(feed.view, events, i);
        if (!event) continue;
        if (!builder) {
            builder.emplace(entry.stream, entry.epoch, feed.format);
            at = from;
        }
        at.place = is_table ? journal_place{entry.position, stored.offset, entry.stream}
                            : place_behind(entry, stored.offset);
        add_event(feed, at, entry.stream, *builder, *event);
    }
}

void feed_block::add_event(
    const feed_key& feed,
    const journal_position& at,
    const std::string& stream,
    block_builder& builder,
    const store::event_view& event
) {
    const std::string position = position_text(at);
    const std::size_t begin = bytes_.size();
    const bool has_id = feed.format.how == framing::sse_bare;
    if (has_id && !feed.format.is_cloud_event()) bytes_.append("id: ").append(position) += '\n';
    builder.encode(bytes_, event, feed_members(feed, position));
    if (has_id && feed.format.is_cloud_event()) {
        const std::size_t last = last_message_at(std::string_view{bytes_}.substr(begin));
        bytes_.insert(begin + last, "id: " + position + '\n');
    }
    items_.push_back({at.place, item_kind::event, false, {}, stream, bytes_.size()});
}

void feed_block::add_signal(
    const feed_key& feed, journal_position at, item_kind kind, const journal_slice::piece& piece
) {
    if (at.place.table_stream)
        at.place = {piece.entry.position, piece.page->bounds.floor(), piece.entry.stream};
    else if (kind == item_kind::trimmed)
        at.place = place_behind(piece.entry, piece.page->bounds.horizon);
    else
        at.place = {piece.entry.position};
    const framing how = feed.format.how;
    const std::string position = position_text(at);
    const read_signal signal = signal_of(kind, piece);
    std::string json = signal_json(signal, feed.format.is_jsonld() && how != framing::item);
    json.insert(json.size() - 1, feed_members(feed, position));
    if (how == framing::sse_bare) {
        bytes_ += sse_signal(signal.kind, "id: " + position + '\n', json);
    } else if (feed.format.is_cloud_event()) {
        bytes_ += cloud_signal(piece.entry.stream, sse_event_name(signal.kind), position, json);
    } else {
        if (how == framing::websocket || how == framing::websocket_deflate)
            append_text_frame_header(bytes_, json.size());
        bytes_ += json;
        if (how == framing::line) bytes_ += '\n';
    }
    items_.push_back({at.place, kind, false, {}, piece.entry.stream, bytes_.size()});
}

void feed_block::finish() {
    release_spare_room(bytes_);
}

std::string_view feed_block::bytes(std::size_t from, std::size_t to) const noexcept {
    const std::size_t begin = from == 0 ? 0 : items_[from - 1].end;
    return std::string_view{bytes_}.substr(begin, items_[to - 1].end - begin);
}

feed_block_ptr feed_block::copy(std::size_t from, std::size_t to) const {
    const auto part = std::make_shared<feed_block>();
    part->bytes_ = bytes(from, to);
    const auto items = std::span(items_).subspan(from, to - from);
    part->items_.assign(items.begin(), items.end());
    for (feed_item& item : part->items_)
        item.end -= items.back().end - part->bytes_.size();
    return part;
}

std::size_t feed_block::memory() const noexcept {
    std::size_t sum = cached_object_bytes<feed_block>() + heap_bytes(bytes_) + heap_bytes(items_);
    for (const feed_item& item : items_)
        sum += heap_bytes(item.stream);
    return sum;
}

} // namespace streamld
