#pragma once
// Rules that say how much of a stream is kept, and how long the stream itself. The store keeps
// them; a gateway applies them (docs/operations/retention.md). Values; any thread.

#include <cstdint>
#include <optional>
#include <string>

namespace streamld::store {

/// In 1973. A smaller expire_at is refused: it was meant as seconds, and would delete at once.
inline constexpr std::int64_t expire_at_min = 100'000'000'000;

/// The number of seconds for which compaction keeps a tombstone by default.
inline constexpr std::int64_t default_tombstone_age = 86'400;

/// Which streams a rule is for.
struct retention_scope {
    std::string name;       // A stream's, or with is_prefix how names begin; then it may be empty.
    bool is_prefix = false; // A rule for one stream goes when that stream is deleted.

    friend bool operator==(const retention_scope&, const retention_scope&) = default;
};

/// An event is trimmed as soon as one limit says so. Absent: no limit. All are 0 to offset_max.
struct retention_rule {
    retention_scope scope;
    std::optional<std::int64_t> count;         // So many of the newest events are kept.
    std::optional<std::int64_t> age;           // Seconds.
    std::optional<std::int64_t> bytes;         // Of the payloads that are kept.
    std::optional<std::int64_t> expire_after;  // Seconds without an event: the stream is deleted.
    std::optional<std::int64_t> expire_at;     // Milliseconds since 1970: it is deleted then.
    bool guard_consumers = true;               // Keeps what a consumer has not processed.
    bool keep_latest = false;                  // Trims keep the newest event of each key.
    bool keep_from_snapshot = false;           // Trims stop before the newest snapshot.
    std::optional<std::int64_t> tombstone_age; // Seconds; see trim_request::tombstone_age.
    std::optional<std::int64_t> close_after;   // Seconds without an event: the stream is closed.

    friend bool operator==(const retention_rule&, const retention_rule&) = default;
};

} // namespace streamld::store
