#pragma once
// Collects expired keys and streams as one publish per stream. A value; any thread.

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
