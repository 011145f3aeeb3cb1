#pragma once
// An event that is published in a request of its own. The gateway's batches carry only plain JSON,
// so `publish --envelope` sends tombstones and other content types this way. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace streamld::app {

struct single_event {
    std::string payload;
    std::string content_type; // Empty: JSON.
    std::string key = {};     // Empty: the key of the command, if any.
    bool is_snapshot = false;
    bool is_tombstone = false;
};

/// The event of an envelope with `deleted` or `contentType`. Empty for any other line, including a
/// malformed envelope: that goes into a batch, and the gateway reports the error.
[[nodiscard]] std::optional<single_event> single_event_in(std::string_view envelope);

} // namespace streamld::app
