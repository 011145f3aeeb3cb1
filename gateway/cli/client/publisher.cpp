#include "cli/client/publisher.hpp"

#include "base/ascii.hpp"
#include "cli/client/answer.hpp"
#include "store/common/encoding.hpp"
#include "store/event.hpp"

#include <boost/json/serialize.hpp>

#include <random>
#include <utility>

namespace streamld::app {

namespace {

// A restart of the gateway takes less.
constexpr std::chrono::seconds publish_patience{60};

std::string new_idempotency_key() {
    std::random_device random;
    std::string bytes;
    for (int i = 0; i < 16; ++i)
        bytes += static_cast<char>(random());
    return store::to_hex(bytes);
}

/// The numbers that an answer names: of one event, of several, or of none and the stream's end.
published_range range_in(const boost::json::object& answer) {
    const auto number = [&answer](std::string_view member) {
        const auto* const found = answer.if_contains(member);
        return found == nullptr ? 0 : found->as_int64();
    };
    published_range stored;
    stored.first = number("sequence") + number("first");
    stored.last = number("sequence") + number("last") + number("head");
    stored.is_abandoned = answer.contains("reason");
    stored.json = boost::json::serialize(answer);
    return stored;
}

} // namespace

publisher::publisher(http_client::target to, publish_wish wish)
    : gateway_(std::move(to)), wish_(std::move(wish)), tries_(publish_patience) {
    if (wish_.idempotency_key.empty()) wish_.idempotency_key = new_idempotency_key();
}

published_range publisher::publish_event(std::string payload, std::string_view part, bool is_last) {
    return publish({std::move(payload), wish_.content_type}, part, wish_.closes && is_last);
}

published_range publisher::publish_single(single_event event, std::string_view part) {
    return publish(std::move(event), part, false);
}

published_range
publisher::publish_lines(std::string lines, std::string_view content_type, std::string_view part) {
    return publish({std::move(lines), std::string{content_type}}, part, false);
}

published_range publisher::publish_text(std::string line, std::string_view part) {
    // The gateway removes one CR, and the line may end with another.
    return publish({std::move(line) + "\r\n", "text/plain"}, part, false, "line");
}

published_range publisher::close(std::string_view part) {
    return publish({}, part, true);
}

published_range
publisher::publish(single_event body, std::string_view part, bool closes, std::string_view each) {
    query_parameters query{{"close", closes ? "true" : ""}, {"each", std::string(each)}};
    if (body.is_tombstone || !body.payload.empty())
        query.emplace_back("key", body.key.empty() ? wish_.key : body.key);
    if (body.is_tombstone) query.emplace_back("tombstone", "true");
    if (!body.payload.empty() && (body.is_snapshot || wish_.is_snapshot))
        query.emplace_back("snapshot", "true");
    if (wish_.ttl_seconds && !body.is_tombstone && !body.payload.empty()) {
        query.emplace_back("ttl", std::to_string(*wish_.ttl_seconds));
        query.emplace_back("on-expiry", wish_.on_expiry);
    }
    if (body.content_type.empty()) body.content_type = store::default_content_type;
    if (lower_case(body.content_type).starts_with("text/event-stream"))
        query.emplace_back("each", "body");
    http_client::request what;
    what.method = "POST";
    what.path = stream_path(wish_.stream, "/events") + query_of(query);
    what.headers = {"Content-Type: " + body.content_type};
    what.headers.push_back(
        "Idempotency-Key: " + wish_.idempotency_key + (part.empty() ? "" : ".") + std::string{part}
    );
    if (wish_.expected_head)
        what.headers.push_back("If-Match: \"" + std::to_string(*wish_.expected_head) + "\"");
    what.body = std::move(body.payload);
    for (;;) {
        try {
            const boost::json::object answer =
                send_write(gateway_, what, {"sequence", "last", "closed"});
            tries_.succeeded();
            published_range stored = range_in(answer);
            if (wish_.expected_head) wish_.expected_head = stored.last;
            return stored;
        } catch (const std::exception& fault) {
            if (!tries_.waits_after(fault)) throw;
        }
    }
}

} // namespace streamld::app
