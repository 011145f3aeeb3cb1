#pragma once
// What a WebSocket client is told about its own messages (docs/reference/websocket.md), as JSON
// text. Only a message with a `ref` is answered, and the answer carries it: `ref_json` is its JSON
// text. Pure.

#include "hub/pattern/journal_position.hpp"
#include "hub/stream/stream_start.hpp"
#include "store/backend/consumer_store.hpp"

#include <string>
#include <string_view>

namespace streamld::api {

[[nodiscard]] std::string authenticated_answer(std::string_view ref_json);

[[nodiscard]] std::string
subscribed_answer(std::string_view stream, const opening& found, std::string_view ref_json);

[[nodiscard]] std::string unsubscribed_answer(std::string_view stream, std::string_view ref_json);

/// The same two for a pattern.
[[nodiscard]] std::string pattern_subscribed_answer(
    std::string_view pattern,
    const journal_position& from,
    const read_notice& notice,
    std::string_view access,
    std::string_view ref_json
);
[[nodiscard]] std::string
pattern_unsubscribed_answer(std::string_view pattern, std::string_view ref_json);

[[nodiscard]] std::string published_answer(
    std::string_view stream,
    const store::append_outcome& stored,
    bool has_closed,
    std::string_view ref_json
);

[[nodiscard]] std::string offset_saved_answer(
    std::string_view stream,
    std::string_view consumer,
    const store::save_outcome& saved,
    std::string_view ref_json
);

/// Unasked: a sign of life for pages, which cannot see a ping.
inline constexpr const char* heartbeat_message = R"({"@type":"Heartbeat"})";

/// The same message as a JSON-LD document of its own.
[[nodiscard]] std::string with_context(std::string json);

[[nodiscard]] std::string position_saved_answer(
    const store::pattern_consumer& saved, bool has_advanced, std::string_view ref_json
);

} // namespace streamld::api
