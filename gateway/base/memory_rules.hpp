#pragma once
// Decides whether the memory budget (base/memory_budget.hpp) grants a demand. Values and pure
// functions; tests/unit/base/memory_rules.cpp has a row for each condition.
//
//  - The uses share one capacity. Each can always have a quarter of it, so none blocks another.
//  - Paused requests keep what they have, and could wait for each other. In each use, one request
//    that has begun therefore gets an overdraft: it may exceed the capacity to finish.
//  - If its holder is slow, the next waiter takes the overdraft over, unless much of it is used.
//    Even then, a further eighth of the capacity serves short batches.
//  - Near the measured limit, large work stops, and each other use is left with an eighth.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace streamld {

/// A body or response of up to this size does not wait for larger ones.
inline constexpr std::size_t small_bytes_max = std::size_t{64} * 1024;

/// A buffer of up to this size is part of the fixed cost of a connection.
inline constexpr std::size_t uncounted_bytes_max = std::size_t{4} * 1024;

/// The time for which the holder of an overdraft cannot lose it.
inline constexpr std::chrono::milliseconds overdraft_turn{100};

enum class memory_use : std::uint8_t {
    small_request, // It has arrived, so it depends only on the store.
    small_body,    // It is still arriving.
    small_page,
    large_request,
    response, // A large page, or output of a subscriber.
    // These two do not share the capacity. Windows have a further quarter, and paused work a half.
    // While the measured memory has room for it, paused work can have twice the capacity.
    window, // What an HTTP/2 client may still send.
    paused, // What a request has buffered before it was granted its own use.
};

[[nodiscard]] constexpr bool is_small(memory_use use) noexcept {
    return use < memory_use::large_request;
}

[[nodiscard]] constexpr bool shares_capacity(memory_use use) noexcept {
    return use < memory_use::window;
}

[[nodiscard]] constexpr memory_use use_of_request(std::size_t bytes) noexcept {
    return bytes > small_bytes_max ? memory_use::large_request : memory_use::small_request;
}

[[nodiscard]] constexpr memory_use use_of_body(std::size_t expected_bytes) noexcept {
    return expected_bytes > small_bytes_max ? memory_use::large_request : memory_use::small_body;
}

[[nodiscard]] constexpr memory_use use_of_page(std::size_t bytes) noexcept {
    return bytes > small_bytes_max ? memory_use::response : memory_use::small_page;
}

/// True if a charge that has `held` bytes of a use must finish before it can release them.
[[nodiscard]] constexpr bool has_begun(memory_use use, std::size_t held) noexcept {
    return held > (use == memory_use::response ? small_bytes_max : 0);
}

/// What a charge is about to hold. There must also be room for its short-lived `copies`.
struct memory_demand {
    memory_use use = memory_use::response;
    std::size_t bytes = 0;
    std::size_t copies = 0;
    /// Uncounted input that stays in memory during a pause. It includes what the kernel receives
    /// meanwhile, because the memory limit covers socket buffers too.
    std::size_t kept = 0;
};

enum class overdraft_state : std::uint8_t {
    free,
    own,       // The charge that makes the demand holds it.
    taken,     // Another charge holds it.
    turn_over, // The same, for longer than overdraft_turn.
};

/// The budget, as one charge finds it.
struct memory_state {
    std::size_t capacity = 0;
    std::size_t total = 0;                                             // Of all uses that share it.
    std::int64_t total_max = std::numeric_limits<std::int64_t>::max(); // By measurement.
    bool is_alone = false; // The charge holds the whole total.

    // These describe the use of the demand.
    std::size_t used = 0;
    std::size_t held = 0; // The charge's part of `used`.
    bool is_next = true;  // No other charge waits ahead of it.
    overdraft_state overdraft = overdraft_state::free;
    std::size_t overdraft_bytes = 0; // All that the holder of the overdraft has.
};

enum class memory_verdict : std::uint8_t {
    // These grant the demand.
    already_held,
    alone,
    alone_in_use,
    holds_overdraft,
    small_batch,
    fits,
    short_batch,
    takes_overdraft,
    // These do not.
    over_measured_limit,
    behind_waiters,
    full,
    overdraft_taken,
};

[[nodiscard]] constexpr bool is_granted(memory_verdict verdict) noexcept {
    return verdict < memory_verdict::over_measured_limit;
}

[[nodiscard]] memory_verdict
decide_memory(const memory_demand& demand, const memory_state& state) noexcept;

} // namespace streamld
