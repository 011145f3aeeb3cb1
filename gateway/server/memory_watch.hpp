#pragma once
// Measures what the container uses, which includes connections, caches and socket buffers, and acts
// before the kernel would end the process. See docs/operations/scaling.md. With or without a limit,
// it returns freed memory every 15 seconds. On the loop's thread.

#include "base/memory_budget.hpp"
#include "base/periodic_task.hpp"
#include "config/control_groups.hpp"
#include "net/connection_gate.hpp"
#include "server/memory_pressure.hpp"

namespace streamld::app {

/// Returns null if the process has no memory limit.
[[nodiscard]] std::unique_ptr<memory_budget> make_memory_budget(const control_groups& groups = {});

class memory_watch final : public periodic_task {
public:
    /// The gate and the budget, which can be null, must outlive it.
    memory_watch(
        boost::asio::io_context& loop,
        net::connection_gate& gate,
        memory_budget* budget,
        control_groups groups = {}
    );

    void poll(clock::time_point now);

    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

private:
    boost::asio::awaitable<void> run_round() { co_return poll(clock::now()); }

    void trim(clock::time_point now);
    void evict_stalled(eviction evicts, clock::time_point now);
    void refuse_readers(bool is_short);

    net::connection_gate& gate_;
    memory_budget* budget_;
    const control_groups groups_;
    std::atomic<bool> has_limit_{budget_ != nullptr}; // An operator can remove it.
    clock::time_point trimmed_at_ = clock::now();
    std::int64_t trimmed_bytes_ = 0;             // The smallest size of the process since then.
    clock::time_point relaxed_at_ = trimmed_at_; // When no client had to be evicted.
    clock::time_point logged_eviction_ = clock::time_point::min();
    log::frequent_warning eviction_warning_;
};

} // namespace streamld::app
