#pragma once
// Collects expired keys and streams as publishes. A value; any thread.
//
// A row of key_expiry names a stream, a key, the key's event and a time. The empty key stands for
// the stream itself. A publish writes the row in its own transaction. When the row is due, the
// engine locks the stream, and then deletes the row and publishes the tombstone or the close in one
// transaction. Each expiry therefore applies once.
//
// The column `owner` has either the number of a lease's owner, or the time of the publish in
// milliseconds, a space and the payload that replaces the tombstone. Every release replaces that
// column together with the key's event, so the payload belongs to one event.
//
// A publish without `ttl` never touches the table. Instead, the engine discards a due row if its
// key has a newer event. A trim could delete that newer event, so it discards such rows too. It
// looks up the keys of the trimmed events, or under compaction only those of the tombstones. A very
// large plain trim checks all of the stream's rows instead.

#include "store/backend/retention_store.hpp"
#include "store/common/publishing.hpp"

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace streamld::store {

/// A plain trim of more events than this scans the stream's expiries instead of those events.
inline constexpr offset_t trim_scan_events_max = 100'000;

/// A batch ends with the payload that reaches this size.
inline constexpr std::size_t expiry_batch_bytes = std::size_t{1} << 20;

/// Returns the value of `owner` for a payload. The time is 0 if it is unknown.
[[nodiscard]] inline std::string
owner_with_payload(std::int64_t time_ms, std::string_view payload) {
    return (std::to_string(time_ms) + ' ').append(payload);
}

/// Returns an empty text if the value of `owner` has no payload.
[[nodiscard]] inline std::string_view payload_in_owner(std::string_view owner) noexcept {
    const std::size_t space = owner.find(' ');
    return space == std::string_view::npos ? std::string_view() : owner.substr(space + 1);
}

struct expiry_batch {
    enum class part { payloads, tombstones_and_close }; // A publish has one content type.

    std::map<std::pair<std::string, part>, checked_append> publishes;
    expiry_outcome outcome;

    /// Adds the key's payload or tombstone. An empty key closes the stream after those.
    void add(const std::string& stream, std::string_view key, std::string_view owner = {}) {
        const std::string_view payload = payload_in_owner(owner);
        const part which = payload.empty() ? part::tombstones_and_close : part::payloads;
        append_request& request = publishes[{stream, which}].request;
        request.stream = stream;
        if (payload.empty()) request.content_type = tombstone_content_type;
        if (key.empty()) {
            request.closes = true;
            ++outcome.closed_streams;
        } else {
            request.events.emplace_back(
                std::string(payload.empty() ? "null" : payload), std::string(key)
            );
            ++outcome.expired_keys;
        }
    }
};

} // namespace streamld::store
