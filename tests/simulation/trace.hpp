#pragma once
// What happened in one run: a digest of all of it in its order, and how often each kind of thing
// was seen. It holds no pointer, so it can lie in memory that outlives a run that crashes.

#include "simulation/plan.hpp"

#include <array>
#include <cstdint>
#include <string_view>

namespace streamld::simulation {

enum class sight {
    handlers_run,
    store_read,
    call_failed,
    stored,
    acknowledged,
    refused,
    trimmed,
    compacted,
    closed,
    expired,
    restored,
    told,
    hint_lost,
    hint_late,
    hint_doubled,
    connected,
    opened,
    event,
    latest_event,
    overtaken,
    moved,
    gap,
    end,
    pattern_event,
    pattern_trimmed,
    pattern_deleted,
    pattern_end,
    pattern_gap,
    stale,
    repaired,
    held_back,
    left,
    token_expired,
    gave_up,
    drained,
    cut_off,
    finished,
    complete,
};

inline constexpr std::array sight_names{
    "handlers_run",    "store_read",  "call_failed",   "stored",        "acknowledged",
    "refused",         "trimmed",     "compacted",     "closed",        "expired",
    "restored",        "told",        "hint_lost",     "hint_late",     "hint_doubled",
    "connected",       "opened",      "event",         "latest_event",  "overtaken",
    "moved",           "gap",         "end",           "pattern_event", "pattern_trimmed",
    "pattern_deleted", "pattern_end", "pattern_gap",   "stale",         "repaired",
    "held_back",       "left",        "token_expired", "gave_up",       "drained",
    "cut_off",         "finished",    "complete"};
static_assert(sight_names.size() == static_cast<std::size_t>(sight::complete) + 1);

struct trace {
    bool is_printed = false;
    std::uint64_t digest = 0;
    std::size_t steps = 0;      // That have begun.
    std::size_t idle_steps = 0; // That found nothing to do.
    std::array<std::uint64_t, sight_names.size()> counts{};

    void begin(const plan_step& next);
    void
    note(sight what, std::string_view who, std::int64_t number = 0, std::string_view more = {});
};

/// Ends the run's process unless the invariant holds: a broken gateway cannot be shut down.
void require(bool holds, const char* violation, std::string_view who);

} // namespace streamld::simulation
