#pragma once
// Publishes to one stream, each request with an idempotency key: however often it has to be tried,
// it is stored once. Blocks; one thread.

#include "cli/client/retry.hpp"
#include "cli/client/single_event.hpp"
#include "http_client/connection.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::app {

struct publish_wish {
    std::string stream;
    std::string key;                           // May be empty.
    std::string content_type;                  // Of each event; empty: JSON.
    std::string idempotency_key;               // Empty: a new one.
    std::optional<std::int64_t> expected_head; // Only if the stream's newest event is this.
    std::optional<std::int64_t> ttl_seconds;   // The keys expire after this time.
    std::string on_expiry;                     // JSON that they then get, unless it is empty.
    bool is_snapshot = false;
    bool closes = false; // The last event, or close(), ends the stream.
};

struct published_range {
    std::int64_t first = 0;
    std::int64_t last = 0;
    bool is_abandoned = false; // The gateway had already closed the stream as incomplete.
    std::string json;          // As the gateway answered.
};

class publisher {
public:
    publisher(http_client::target to, publish_wish wish);

    /// Which command finds out what was stored: one with the same key.
    [[nodiscard]] const std::string& idempotency_key() const noexcept {
        return wish_.idempotency_key;
    }

    /// `part` tells requests of one command apart, and is the same when the command is repeated.
    /// Empty: there is one only. Throws refusal and http_client::no_answer.
    published_range publish_event(std::string payload, std::string_view part, bool is_last = true);
    /// An event with its own content type, key and flags.
    published_range publish_single(single_event event, std::string_view part);
    /// One event a line; `content_type` is a kind of application/x-ndjson.
    published_range
    publish_lines(std::string lines, std::string_view content_type, std::string_view part);

    /// A line of text, which the gateway divides if it is too long for one event.
    published_range publish_text(std::string line, std::string_view part);

    /// Ends the stream without another event. The answer has no number of one.
    published_range close(std::string_view part);

private:
    published_range
    publish(single_event body, std::string_view part, bool closes, std::string_view each = {});

    http_client::connection gateway_;
    publish_wish wish_;
    retry tries_;
};

} // namespace streamld::app
