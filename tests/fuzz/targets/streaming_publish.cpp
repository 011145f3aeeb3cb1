// The body of a streaming publish, and its round trip through format=raw.
#include "api/http/problem.hpp"
#include "api/publish/event_splitter.hpp"
#include "encoding/frame.hpp"
#include "fuzz/frame_of.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"

#include <string>
#include <utility>
#include <vector>

namespace streamld::fuzz {

namespace {

struct split_body {
    std::vector<std::pair<std::string, std::string>> events; // Keys and payloads.
    std::string error;

    bool operator==(const split_body&) const = default;
};

split_body split_into_events(arrival body, api::split_format format) {
    split_body result;
    api::event_splitter splitter(format, 1 << 20);
    const auto take_events = [&] {
        while (auto event = splitter.next())
            result.events.emplace_back(event->key, event->payload);
    };
    try {
        while (body.bytes_left() > 0) {
            splitter.add(body.next());
            take_events();
        }
        splitter.finish();
        take_events();
    } catch (const api::problem& error) {
        // Input that is not text is refused as soon as the evidence has arrived.
        if (error.detail().find("not lines of text") != std::string::npos)
            return {.events = {}, .error = "not text"};
        result.error = error.to_message({});
        require(error.status() / 100 == 4 && is_json(result.error), "an error is a 4xx with JSON");
    }
    return result;
}

std::string raw_frame(std::string_view key, std::string_view payload) {
    store::event_view event{.offset = 1};
    event.content_type = "application/json";
    event.key = key;
    event.payload = payload;
    return frame_of(event, {framing::sse, frame_content::raw});
}

} // namespace

bool try_streaming_publish(std::string_view input) {
    using api::split_format;
    const auto letter = take_bytes(input, 1);
    auto format = split_format::sse;
    if (letter == "j") format = split_format::json;
    if (letter == "t") format = split_format::text;
    if (letter == "m") format = split_format::mixed;
    const auto body = split_into_events(arrival::whole(input), format);
    const auto in_pieces = split_into_events(arrival::in_pieces(input), format);
    require(
        body == in_pieces || (body.error == "not text" && !in_pieces.error.empty()),
        "splitting the input changes nothing"
    );
    for (const auto& event : body.events) {
        const auto& [key, payload] = event;
        require(format == split_format::json || is_json(payload), "a payload is JSON", payload);
        if (format != split_format::sse) continue;
        const auto frame = raw_frame(key, payload);
        require(
            split_into_events(arrival::whole(frame), format) == split_body{.events = {event}},
            "publishing a raw response again stores the same event",
            frame
        );
    }
    return body.error.empty();
}

} // namespace streamld::fuzz
