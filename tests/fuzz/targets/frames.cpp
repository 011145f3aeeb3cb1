// Any event that a store may hold, encoded for readers and read back.
#include "base/deflate.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/frame.hpp"
#include "fuzz/frame_of.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "http_client/event_stream.hpp"
#include "store/common/attributed.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"
#include "store/transfer/records.hpp"

namespace streamld::fuzz {

namespace {

/// What an event stream's reader gets of the event with the number 7.
std::string sse_data_of(std::string_view frame, std::string_view name = "message") {
    require(!contains(frame, "\r"), "lines end in one way", frame);
    std::vector<http_client::stream_message> messages;
    http_client::event_stream([&](const auto& one) { messages.push_back(one); }).add(frame);
    require(
        messages.size() == 1 && messages[0].id == "7" && messages[0].name == name,
        "a payload cannot add fields or messages",
        frame
    );
    return messages[0].data;
}

std::string websocket_text_of(std::string_view frame) {
    const auto take_byte = [&] { return static_cast<unsigned char>(take_bytes(frame, 1).at(0)); };
    const bool is_deflated = take_byte() == 0xc1;
    std::size_t size = take_byte();
    if (size == 126) {
        size = take_byte() * 256U;
        size += take_byte();
    }
    require(size == frame.size(), "a frame tells its size");
    std::string text(frame);
    require(!is_deflated || !inflate_message(text, 1 << 20), "what was deflated can be inflated");
    return text;
}

void require_envelope_of(const store::event_view& event, std::string_view line) {
    require(is_json(line) && line.find('\n') + 1 == line.size(), "it is one line of JSON", line);
    const auto envelope = value_of(line);
    if (!envelope) return;
    require(event.key.empty() || envelope->at("key").as_string() == event.key, "the key arrives");
    const auto& payload = envelope->at("payload");
    if (store::is_json_type(event.content_type) && is_json(event.payload, store::json_depth_max))
        require(spells(event.payload, payload), "JSON arrives", line);
    else
        require(
            store::from_base64(payload.at("@value").as_string()) == event.payload,
            "bytes arrive",
            line
        );
}

void require_cloud_events(std::string_view lines) {
    while (!lines.empty()) {
        const auto line = take_part(lines);
        require(is_json(line) && read_cloud_event(line).fault.empty(), "it is a CloudEvent", line);
    }
}

} // namespace

bool try_frames(std::string_view input) {
    store::event_view event{.offset = 7, .is_checked = false};
    event.content_type = take_part(input);
    event.key = take_part(input);
    event.payload = input;
    if (!store::can_be_stored(store::copy_event(event))) return false;
    require_envelope_of(store::as_published(event), frame_of(event, {.how = framing::line}));
    const auto text =
        websocket_text_of(frame_of(event, {framing::websocket_deflate, frame_content::jsonld}));
    require(is_json(text), "a message is JSON", text);
    require(
        text ==
            sse_data_of(frame_of(event, {.how = framing::sse, .content = frame_content::jsonld})),
        "both transports carry the same"
    );
    require(
        !sse_data_of(frame_of(event, {.how = framing::sse, .content = frame_content::payload}))
             .empty(),
        "a payload alone arrives"
    );
    const auto raw = frame_of(event, {.how = framing::sse, .content = frame_content::raw});
    require(
        store::is_utf8(sse_data_of(raw, event.key.empty() ? "message" : event.key)),
        "raw data is UTF-8",
        raw
    );
    require_cloud_events(
        frame_of(event, {.how = framing::line, .content = frame_content::cloud_event})
    );
    return true;
}

} // namespace streamld::fuzz
