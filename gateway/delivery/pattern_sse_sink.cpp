#include "delivery/pattern_sse_sink.hpp"

#include <utility>

namespace streamld {

pattern_sse_sink::pattern_sse_sink(
    net::stream_writer& out,
    const sse_options& options,
    const pattern_opening& start,
    std::function<void()> on_final_gap
) noexcept
    : writer_sink(out), options_(options), is_resumed_(start.is_resumed), began_(start.from.began),
      on_final_gap_(std::move(on_final_gap)) {}

/// A new reader asks for the events that are available, so a trim of its history is not a loss.
/// After a reconnect, that is certain only if the reader cannot have an earlier event of the
/// stream.
bool pattern_sse_sink::is_final(const feed_item& item) const noexcept {
    if (item.kind != item_kind::trimmed || options_.has_gap_event) return false;
    return item.place.entry > began_ || (is_resumed_ && !item.is_first_of_stream);
}

std::size_t pattern_sse_sink::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    if (has_ended_) return from;
    std::size_t end = from;
    while (end < to && !is_final(block->items()[end]))
        ++end;
    if (end > from) writer_sink::items(block, from, end);
    if (end == to) return to;
    // The gap's own ID would let the client continue after it.
    const std::string_view gap = block->bytes(end, end + 1);
    out_.push_copy("event: gap\n" + gap_id{store::verdict::trimmed}.line());
    out_.push({block, gap.substr(gap.find("\ndata: ") + 1)});
    has_ended_ = true;
    on_final_gap_();
    return end + 1;
}

void pattern_sse_sink::send(const read_signal& signal, const read_notice& notice) {
    // SSE has no CaughtUp message, and marks a position instead.
    read_signal sent = signal;
    if (signal.kind == signal_kind::caught_up) sent.kind = signal_kind::position;
    std::string json;
    json_object data = begin_signal(json, sent, options_.format.is_jsonld());
    if (signal.kind == signal_kind::caught_up) data.boolean("caughtUp", true);
    notice.add_fields(data);
    data.close();
    std::string id = sent.position.empty() ? "" : "id: " + sent.position + '\n';
    if (sent.kind == signal_kind::gap && options_.has_named_events())
        id = gap_id{sent.reason}.line();
    push_sse_signal(out_, options_, sent.kind, id, json, !notice.empty());
}

} // namespace streamld
