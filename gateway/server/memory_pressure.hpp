#pragma once
// Turns a measurement of the memory into the actions of the memory watch. Pure functions;
// docs/operations/scaling.md describes the thresholds.

#include "server/memory_limit.hpp"

#include <chrono>

namespace streamld::app {

/// The size of the budget under a memory limit.
[[nodiscard]] std::size_t budget_capacity(std::int64_t limit) noexcept;

struct memory_sample {
    memory_usage usage;
    bool has_long_wait = false;         // In the budget.
    std::size_t capacity = 0;           // Of the budget.
    std::size_t response_bytes = 0;     // What readers hold of it.
    std::size_t small_holder_bytes = 0; // The part of that in small batches and pages.
};

enum class eviction : std::uint8_t { none, large_holders, stalled, urgent };

struct memory_actions {
    std::int64_t free_bytes = 0; // For large work. It can be negative.
    bool paces_sends = false;
    eviction evicts = eviction::none;
    bool refuses_readers = false;

    friend bool operator==(const memory_actions&, const memory_actions&) = default;
};

/// `trimmed_bytes` is the smallest size of the process since the last trim.
[[nodiscard]] bool needs_trim(
    const memory_sample& sample, std::int64_t trimmed_bytes, std::chrono::nanoseconds since_trim
) noexcept;

[[nodiscard]] memory_actions choose_actions(const memory_sample& sample) noexcept;

/// How long a client may stall once evictions have been needed for `needed_for`.
[[nodiscard]] std::chrono::nanoseconds
stall_timeout(eviction evicts, std::chrono::nanoseconds needed_for) noexcept;

} // namespace streamld::app
