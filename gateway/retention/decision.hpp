#pragma once
// What a rule wants of a stream at a moment. Moments are milliseconds since 1970. Pure; any thread.

#include "store/engine.hpp"

#include <cstdint>
#include <limits>
#include <optional>

namespace streamld::retention {

inline constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();

/// What was found out about the times of a stream's events. It stays true while the stream grows.
struct known_ages {
    store::offset_t old_through = 0; // The events up to here are too old.
    std::int64_t next_from = 0;      // The one behind them is not older than this moment.
};

/// What only the store can tell.
struct findings {
    known_ages ages;
    store::offset_t excess_through = 0;                  // By `bytes`.
    store::offset_t handled_through = store::offset_max; // The lowest saved offset.
    store::offset_t before_snapshot = store::offset_max; // The event before the newest snapshot.
    std::int64_t purged_at = 0;   // When the rule last purged tombstones, or 0.
    std::int64_t occupied_at = 0; // When a connection was last known to hold a key, or 0.
};

struct decision {
    bool deletes = false;
    bool closes = false;
    std::optional<store::offset_t> trim_through;
    bool purges_tombstones = false;   // A trim is due even if the horizon does not move.
    bool waits_for_consumers = false; // More would go, were it not for them.
    std::int64_t next_at = never;     // When time alone makes more go.

    [[nodiscard]] bool removes() const noexcept { return deletes || trim_through; }
};

/// Events before this moment are too old, and `known` does not tell which they are. Nothing: there
/// is no need to ask.
[[nodiscard]] std::optional<std::int64_t> moment_to_find(
    const store::retention_rule& rule,
    const store::stream_info& stream,
    const known_ages& known,
    std::int64_t now
) noexcept;

[[nodiscard]] decision decide(
    const store::retention_rule& rule,
    const store::stream_info& stream,
    const findings& found,
    std::int64_t now
) noexcept;

} // namespace streamld::retention
