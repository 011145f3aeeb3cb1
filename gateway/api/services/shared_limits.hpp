#pragma once
// What all shards count together, for the limits that an operator sets, and what becomes of a
// client that has reached one. Any thread; outlives the shards.

#include "api/http/problem.hpp"
#include "api/services/publish_rates.hpp"
#include "base/frequent_warning.hpp"
#include "base/memory_budget.hpp"
#include "hub/publisher.hpp"
#include "metrics/probes.hpp"
#include "net/address_counts.hpp"
#include "net/connection_gate.hpp"

#include <array>
#include <functional>

namespace streamld::api {

struct shared_limits {
    net::connection_gate gate;              // --max-connections
    net::address_counts by_address;         // --max-connections-per-address
    publish_rates rates;                    // --publish-rate
    waiting_publishes waiting;              // --max-waiting-publishes
    memory_budget* memory = nullptr;        // Null if the gateway started without a memory limit.
    std::function<bool()> has_memory_limit; // It asks the kernel.
    std::atomic<std::chrono::steady_clock::time_point> memory_refused_at{
        std::chrono::steady_clock::time_point::min()};
    std::array<log::frequent_warning, limit_count> warnings;

    /// Counted, and in the log at most once a minute. For the client: what to do.
    [[nodiscard]] problem refuse(limit reached, probes& shard_probes);
};

} // namespace streamld::api
