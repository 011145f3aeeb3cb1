#include "api/durable/content.hpp"

#include "api/durable/wire.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/memory.hpp"
#include "api/http/headers.hpp"
#include "api/http/json_fault.hpp"
#include "api/http/problem.hpp"
#include "api/publish/batch_size.hpp"
#include "base/ascii.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::api::durable {

namespace {

constexpr std::size_t content_type_bytes_max = 255;

/// An array is as many messages as it has elements.
std::vector<store::new_event> messages_of(std::string_view body, const settings& limits) {
    const auto json = trimmed(body, " \t\r\n");
    const bool is_array = json.starts_with('[');
    const auto check = store::check_json(body, store::json_depth_max);
    if (!check)
        throw problem(
            kind::invalid_payload, "the body is not valid JSON: " + describe_fault(body, check)
        );
    const auto messages =
        is_array ? read_elements(json, limits.batch_events_max + 1) : std::vector{json};
    if (messages.size() > limits.batch_events_max)
        throw problem(
            kind::payload_too_large,
            "the append exceeds the limit of " + std::to_string(limits.batch_events_max) +
                " messages"
        );
    std::vector<store::new_event> events;
    events.reserve(messages.size());
    for (const auto message : messages) {
        if (message.size() > limits.payload_bytes_max)
            throw problem(
                kind::payload_too_large,
                "a message exceeds the limit of " + std::to_string(limits.payload_bytes_max) +
                    " bytes"
            );
        events.emplace_back(std::string(message)).is_checked = true;
    }
    return events;
}

} // namespace

content_type content_type_of(std::string_view text) {
    auto type = parse_media_type(text);
    if (!type) return {"application/octet-stream", "application/octet-stream"};
    return {std::string(text), std::move(type->essence)};
}

std::optional<content_type> read_content_type(const net::request& head) {
    const auto text = single_header(head, "Content-Type").value_or("");
    if (text.empty()) return std::nullopt;
    auto type = parse_media_type(text);
    if (!type || text.size() > content_type_bytes_max ||
        type->essence == store::tombstone_content_type)
        throw problem(kind::invalid_request, "Content-Type is not a valid media type for a stream");
    return content_type{std::string(text), std::move(type->essence)};
}

boost::asio::awaitable<std::string> receive_body(exchange& request, const content_type& type) {
    const auto encoding = request.header("Content-Encoding").value_or("identity");
    if (request.request().has_body && !equals_ignoring_case(encoding, "identity"))
        throw problem(
            kind::unsupported_media_type,
            "Content-Encoding is not supported; send the body uncompressed"
        );
    const auto& limits = request.shard.settings;
    const auto bytes_max = type.is_json() ? limits.body_bytes_max : limits.payload_bytes_max;
    if (!take_publish_body(request, bytes_max)) co_await read_body(request, bytes_max);
    co_return std::move(request.http->body());
}

store::append_request
make_append(const exchange& request, const content_type& type, std::string body) {
    store::append_request append;
    append.stream = request.names[0];
    append.content_type = type.essence;
    append.closes = asks_to_close(request.request());
    if (body.empty()) return append;
    if (type.is_json())
        parse_within_memory(request, body.size(), 0, [&](const settings& limits) {
            append.events = messages_of(body, limits);
        });
    else
        append.events.emplace_back(std::move(body));
    count_event_memory(request, append.events.size());
    // Now, or it would fail the others of its commit.
    if (!append.events.empty()) store::require_valid(append);
    return append;
}

/// As a line every payload is JSON, also one that was published with another type.
wire_format read_content::format() const noexcept {
    return {is_json_ ? framing::line : framing::payload, frame_content::payload};
}

std::string read_content::take() {
    std::string frames = std::exchange(frames_, {});
    if (!is_json_) return frames;
    if (frames.empty()) return "[]";
    std::ranges::replace(frames, '\n', ',');
    frames.back() = ']';
    return '[' + frames;
}

} // namespace streamld::api::durable
