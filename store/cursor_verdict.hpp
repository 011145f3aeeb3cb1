#pragma once
// The bounds of a stream, and whether a reader that needs every event can continue within them.
// These are values and a pure function, for any thread.

#include "store/event.hpp"

#include <optional>
#include <string>

namespace streamld::store {

/// What is known of a stream. head and horizon are stored numbers that only rise. They are not
/// derived from the events' rows, since none may be left after a trim. A deleted stream does not
/// exist, but both are its last head: made again, it goes on from there under a new epoch.
struct stream_bounds {
    bool exists = false;
    std::string epoch;      // 16 lower-case hex digits; empty where the stream does not exist.
    offset_t head = 0;      // The newest offset ever given, 0 if none.
    offset_t horizon = 0;   // Everything up to here is trimmed.
    bool is_closed = false; // The stream has ended: the head is its last event for good.
    // If this is below the horizon, the range after it, through the horizon, is compacted: the
    // newest event of each key in that range is a "kept event". Use floor() to read this member.
    offset_t kept_after = offset_max;
    // The newest tombstone that compaction has purged, or 0. No tombstone up to here is kept.
    offset_t purged_through = 0;
    bool has_trimmed_snapshot = false; // A trim has passed a snapshot in this epoch.
    bool is_abandoned = false; // A gateway has closed the stream because its writer was gone.

    /// No event up to here can be read. This is the horizon unless the stream is compacted.
    [[nodiscard]] offset_t floor() const noexcept {
        return kept_after < horizon ? kept_after : horizon;
    }

    /// The first surviving event, if any.
    [[nodiscard]] std::optional<offset_t> oldest_available() const noexcept {
        return head > horizon ? std::optional<offset_t>{horizon + 1} : std::nullopt;
    }
};

enum class verdict {
    resolvable, // horizon <= after <= head
    trimmed,    // after < horizon
    ahead,      // after > head
    foreign,    // The reader names an epoch, and it is not this stream's.
};

/// An empty epoch means that the reader names none. Epoch is judged before anything else.
[[nodiscard]] verdict
judge(offset_t after, const std::string& epoch, const stream_bounds& bounds) noexcept;

} // namespace streamld::store
