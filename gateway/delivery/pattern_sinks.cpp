#include "delivery/pattern_sinks.hpp"

#include "base/json_string.hpp"

namespace streamld {

namespace {

/// Begins a message about the reader's place.
json_object place_message(
    std::string& out, std::string_view type, const feed_key& feed, const journal_position& at
) {
    json_object message{out};
    if (feed.format.is_jsonld()) message.text("@context", jsonld_context_url());
    return message.text("@type", type)
        .text("match", feed.pattern.text)
        .text("position", position_text(at));
}

} // namespace

std::size_t
pattern_writer_sink::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    out_.push(net::piece{block, block->bytes(from, to)});
    return to;
}

void pattern_sse_sink::say(const journal_position& at, bool is_caught_up) {
    std::string block = "id: " + position_text(at) + '\n';
    if (form_ == position_form::event) {
        block = "event: position\n" + block + "data: ";
        json_object data = place_message(block, "Position", feed_, at);
        if (is_caught_up) data.boolean("caughtUp", true);
        data.close();
        block += '\n';
    }
    if (form_ != position_form::line) block += '\n';
    out_.push_copy(block);
}

void pattern_sse_sink::staleness(bool is_stale, const journal_position& at) {
    std::string block = "event: staleness\nid: " + position_text(at) + "\ndata: ";
    place_message(block, "Staleness", feed_, at).boolean("stale", is_stale).close();
    out_.push_copy(block + "\n\n");
}

void pattern_sse_sink::gap(store::verdict why) {
    if (!tells_gap_) return;
    out_.push_copy(
        "event: gap\ndata: " +
        pattern_gap_json(feed_.pattern.text, why, {}, feed_.format.is_jsonld()) + "\n\n"
    );
}

void pattern_websocket_sink::say(std::string_view type, const journal_position& at) {
    if (ref_json_.empty()) return;
    std::string message;
    place_message(message, type, feed_, at).raw("ref", ref_json_).close();
    connection_.send_text(message);
}

void pattern_websocket_sink::staleness(bool is_stale, const journal_position& at) {
    std::string message;
    json_object object = place_message(message, "Staleness", feed_, at);
    object.boolean("stale", is_stale).raw("ref", ref_json_).close();
    connection_.send_text(message);
}

void pattern_websocket_sink::gap(store::verdict why) {
    connection_.send_text(
        pattern_gap_json(feed_.pattern.text, why, ref_json_, feed_.format.is_jsonld())
    );
}

std::size_t
pattern_page_sink::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
        const feed_item& item = block->items()[i];
        const bool is_gap = item.kind == item_kind::trimmed || item.kind == item_kind::deleted;
        is_full_ |= is_gap && streams_.contains(item.stream);
        if (is_full_) return i;
        streams_.insert(item.stream);
        list& into = is_one_list_ || item.kind == item_kind::event ? events_ : signals_;
        if (into.size++ > 0) into.json += ',';
        into.json += block->bytes(i, i + 1);
        is_full_ = into.size >= limit_ || into.json.size() >= bytes_max_;
    }
    return to;
}

} // namespace streamld
