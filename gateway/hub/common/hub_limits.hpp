#pragma once
// What one shard's readers may cost.

#include "hub/common/mirrored_streams.hpp"

#include <chrono>
#include <compare>
#include <cstddef>

namespace streamld {

/// A filter may match nothing, so a page or a search for the last matches examines only about this
/// many events.
inline constexpr std::size_t scanned_events_max = 100'000;

class memory_budget;

namespace store {
class incident_list;
}

/// How much of a page a subscriber wants to read.
struct read_scale {
    unsigned halvings = 0;   // The read then fits into one batch; see batch_size.
    bool may_buffer = false; // A whole page is better, if the history_allowance has room.

    [[nodiscard]] constexpr std::size_t of(std::size_t whole) const noexcept {
        return ((whole - 1) >> halvings) + 1;
    }

    friend auto operator<=>(const read_scale&, const read_scale&) = default;
};

struct replica_limits {
    bool is_enabled = false;               // --read-only
    std::chrono::milliseconds wait{5'000}; // --replica-wait
    std::chrono::milliseconds lag_max{0};  // --replica-max-lag
};

struct hub_limits {
    std::size_t tail_bytes_max = std::size_t{16} << 20; // All tails of this shard together.
    std::size_t page_events_max = 512;                  // One catch-up read,
    std::size_t page_bytes_max = 128 * 1024;            // and its size.
    std::chrono::milliseconds read_timeout{10'000};
    // Subscriptions outlast a store that is away for this long.
    std::chrono::milliseconds outage_patience{60'000};
    std::size_t reads_max = 64;                            // Reads under way; more wait their turn.
    std::size_t backlog_pages_max = 8;                     // See pattern/payload_demand.
    std::size_t history_bytes_max = std::size_t{32} << 20; // See reads/history_allowance.
    // The keys that all filters together remember for removals.
    std::size_t row_bytes_max = std::size_t{8} << 20;
    std::size_t summary_bytes_max = std::size_t{32} << 20; // For buckets; all shards share it.
    mirrored_streams mirrored = {};
    replica_limits replica = {};
    memory_budget* memory = nullptr;           // Null without a memory limit.
    store::incident_list* incidents = nullptr; // Receives the reads that have waited in vain.

    /// A table with fewer keys is found and read in one step, together with other tables.
    [[nodiscard]] std::size_t small_table_keys() const noexcept { return page_events_max / 4 + 1; }

    /// All feeds of patterns together, beside the tails.
    [[nodiscard]] std::size_t feed_bytes_max() const noexcept { return tail_bytes_max / 2; }
};

[[nodiscard]] inline std::chrono::steady_clock::time_point read_deadline(const hub_limits& limits) {
    return std::chrono::steady_clock::now() + limits.read_timeout;
}

} // namespace streamld
