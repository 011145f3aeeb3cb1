#pragma once
// Collects expired keys and streams as one publish per stream. A value; any thread.
//
// A row of key_expiry names a stream, a key, the key's event and a time. The empty key stands for
// the stream itself. A publish writes the row in its own transaction. When the row is due, the
// engine locks the stream, and then deletes the row and publishes the tombstone or the close in one
// transaction. Each expiry therefore applies once.
//
// A publish without `ttl` never touches the table. Instead, the engine discards a due row if its
// key has a newer event. A trim could delete that newer event, so it discards such rows too. It
// looks up the keys of the trimmed events, or under compaction only those of the tombstones. A very
// large plain trim checks all of the stream's rows instead.

#include "store/common/publishing.hpp"

#include <map>
#include <string>
#include <string_view>

namespace streamld::store {

/// A plain trim of more events than this scans the stream's expiries instead of those events.
inline constexpr offset_t trim_scan_events_max = 100'000;

struct expiry_batch {
    std::map<std::string, checked_append> publishes;
    expiry_outcome outcome;

    /// Adds a tombstone for the key. An empty key closes the stream after its tombstones.
    void add(const std::string& stream, std::string_view key) {
        append_request& request = publishes[stream].request;
        request.stream = stream;
        request.content_type = tombstone_content_type;
        if (key.empty()) {
            request.closes = true;
            ++outcome.closed_streams;
        } else {
            request.events.emplace_back("null", std::string(key));
            ++outcome.expired_keys;
        }
    }
};

} // namespace streamld::store
