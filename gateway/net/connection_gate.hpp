#pragma once
// How many connections the gateway may have, all shards together. Beyond the limit some more are
// accepted for one request each: so a health check is answered, and everybody else hears why not.
// Any thread; it counts what the shards' probes count.

#include "metrics/probes.hpp"

#include <atomic>
#include <cstddef>
#include <vector>

namespace streamld::net {

struct connection_bounds {
    std::size_t served_max = 0;   // Beyond: one request each.
    std::size_t accepted_max = 0; // Beyond: they wait in the kernel's queue.
};

class connection_gate {
public:
    /// A shard whose connections count. Before the first shard starts.
    void join(const probes& counters) { shards_.push_back(&counters); }

    void set_bounds(connection_bounds bounds) noexcept {
        served_max_.store(bounds.served_max, std::memory_order_relaxed);
        accepted_max_.store(bounds.accepted_max, std::memory_order_relaxed);
    }

    [[nodiscard]] std::size_t served_max() const noexcept {
        return served_max_.load(std::memory_order_relaxed);
    }

    /// May one more be accepted?
    [[nodiscard]] bool has_room() const noexcept {
        return connections() < accepted_max_.load(std::memory_order_relaxed);
    }

    void set_short_of_memory(bool is_short) noexcept {
        is_short_of_memory_.store(is_short, std::memory_order_relaxed);
    }

    [[nodiscard]] bool is_short_of_memory() const noexcept {
        return is_short_of_memory_.load(std::memory_order_relaxed);
    }

    /// There are more than can be served. What waits for a request then makes room soon.
    [[nodiscard]] bool is_crowded() const noexcept { return is_short_of_memory() || is_full(); }

    [[nodiscard]] bool is_full() const noexcept {
        std::size_t served = connections();
        for (const probes* const shard : shards_)
            served += shard->additional_streams.value();
        return served > served_max();
    }

private:
    [[nodiscard]] std::size_t connections() const noexcept {
        std::size_t open = 0;
        for (const probes* const shard : shards_)
            open += shard->connections();
        return open;
    }

    std::vector<const probes*> shards_;
    std::atomic<std::size_t> served_max_{0};
    std::atomic<std::size_t> accepted_max_{0};
    std::atomic<bool> is_short_of_memory_{false};
};

} // namespace streamld::net
