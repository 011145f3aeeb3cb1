#pragma once
// What a rule wants of a stream at a moment. Moments are milliseconds since 1970. Pure; any thread.

#include "retention/outage_watch.hpp"
#include "store/backend/retention_store.hpp"

#include <cstdint>
#include <limits>
#include <optional>

namespace streamld::retention {

inline constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();

struct findings : store::retention_state {
    store::offset_t excess_through = 0; // The events up to here exceed the `bytes` limit.
    // For the stream of a capture's tenant; see emptied_tenants.hpp.
    store::offset_t emptied_through = 0;  // The history up to here must go.
    std::int64_t tenant_check_at = never; // When that may change without a new event.
    // The slowest consumer of a matching pattern, if pattern_guard.hpp was asked.
    store::pattern_consumer pattern_consumer = {};
    store::offset_t pattern_handled_through = store::offset_max;
    grace_period grace = {}; // A stream that is older than its beginning stays open until its end.
};

struct decision {
    bool deletes = false;
    bool closes = false;
    std::optional<store::offset_t> trim_through;
    bool keeps_latest = false;        // A trim keeps the newest event of each key.
    bool purges_tombstones = false;   // A trim is due even if the horizon does not move.
    store::offset_t held_through = 0; // If not 0, only consumers keep the events up to here.
    std::int64_t next_at = never;     // When time alone makes more go.

    [[nodiscard]] bool removes() const noexcept { return deletes || trim_through; }
};

[[nodiscard]] decision
decide(const store::retention_rule& rule, const findings& found, std::int64_t now) noexcept;

} // namespace streamld::retention
