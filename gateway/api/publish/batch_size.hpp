#pragma once
// Bounds a batch under a memory limit. The budget always grants a request that is alone, and one
// batch of --max-batch events can need more memory than a small container has. On the session's
// coroutine.

#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

namespace streamld::api {

/// Returns how many events a batch can have. The factors were measured on Postgres, which makes the
/// most copies. `key_bytes` is the size of a key that applies to all events.
[[nodiscard]] inline std::size_t events_within_memory(
    const memory_budget& budget,
    std::size_t body_bytes,
    std::size_t key_bytes,
    std::size_t other_bytes = 0
) noexcept {
    constexpr std::size_t events_min = 10'000;
    const std::size_t available = 2 * budget.capacity;
    const std::size_t taken = std::min(available, 3 * body_bytes + other_bytes);
    return std::max(events_min, (available - taken) / (400 + 4 * key_bytes));
}

[[nodiscard]] inline std::string describe_events_within_memory(std::size_t events) {
    return "under its memory limit, the gateway accepts " + std::to_string(events) +
           " events in such a request, so send smaller batches or raise that limit";
}

/// Calls `parse` with settings whose batch_events_max also reflects the memory limit.
template <class Parse>
void parse_within_memory(
    const exchange& request, std::size_t body_bytes, std::size_t key_bytes, Parse parse
) {
    const settings& limits = request.shard.settings;
    const memory_budget* const budget = request.http->memory().budget();
    if (budget == nullptr) return parse(limits);
    const std::size_t events_max = events_within_memory(*budget, body_bytes, key_bytes);
    if (events_max >= std::min(limits.batch_events_max, body_bytes)) return parse(limits);
    settings lowered = limits;
    lowered.batch_events_max = events_max;
    try {
        parse(lowered);
    } catch (problem& refusal) {
        if (refusal.detail().find("limit of " + std::to_string(events_max) + ' ') !=
            std::string::npos)
            refusal.with_advice(describe_events_within_memory(events_max));
        throw;
    }
}

} // namespace streamld::api
