#include "delivery/websocket_sink.hpp"

#include "base/json_string.hpp"

namespace streamld {

void websocket_sink::frames(const frame_slice& slice) {
    told_ = slice.last();
    out_.push(net::piece{slice.block, slice.bytes()});
}

void websocket_sink::passed_latest() {
    if (scanned_ > told_) say("Position", scanned_);
}

void websocket_sink::caught_up(offset_t head) {
    say("CaughtUp", head);
}

bool websocket_sink::report_position() {
    if (ref_json_.empty() || scanned_ <= told_ || !is_ready()) return false;
    say("Position", scanned_);
    return true;
}

void websocket_sink::say(std::string_view type, offset_t cursor) {
    if (ref_json_.empty()) return;
    told_ = cursor;
    std::string message;
    json_object object{message};
    if (is_jsonld_) object.text("@context", jsonld_context_url());
    object.text("@type", type)
        .text("stream", stream_)
        .number("cursor", cursor)
        .raw("ref", ref_json_);
    object.close();
    connection_.send_text(message);
}

void websocket_sink::staleness(bool is_stale) {
    std::string message;
    json_object object{message};
    if (is_jsonld_) object.text("@context", jsonld_context_url());
    object.text("@type", "Staleness").text("stream", stream_).boolean("stale", is_stale);
    object.raw("ref", ref_json_).close();
    connection_.send_text(message);
}

void websocket_sink::gap(const gap_signal& signal) {
    connection_.send_text(gap_json(signal, ref_json_, is_jsonld_));
}

void websocket_sink::ended(offset_t head, bool is_abandoned) {
    connection_.send_text(end_json(stream_, head, is_abandoned, ref_json_, is_jsonld_));
}

} // namespace streamld
