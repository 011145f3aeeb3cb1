#pragma once
// The real heart of one gateway, put together and shut down as in gateway/server/. Its shards have
// no threads: a loop runs when it is polled.

#include "base/memory_budget.hpp"
#include "hub/hub.hpp"
#include "hub/live/fanout.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/publisher.hpp"
#include "simulation/trace.hpp"
#include "simulation/world/fake_engine.hpp"

#include <boost/asio/executor_work_guard.hpp>

#include <memory>
#include <vector>

namespace streamld::simulation {

/// What the shards share.
struct shard_links {
    fake_engine& engine;
    fanout all_shards;
    journal_follower journal{engine, all_shards};
    waiting_publishes waiting;
    std::atomic<bool> is_draining{false};
    memory_budget budget{std::size_t{64} << 20U, {}};
    bool has_streamed_sinks = false; // Only their batches are small, and count in the budget.
};

struct shard {
    shard(shard_links& links, const hub_limits& limits, std::string called);

    std::string name;
    fake_engine& engine;
    const bool has_streamed_sinks;
    boost::asio::io_context loop{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work;
    turn shard_turn{loop};
    probes counters;
    hub shard_hub;
    pattern_feeds feeds;
    publisher publishes;
    nursery sessions;
};

class gateway {
public:
    gateway(trace& seen, fake_engine& log, choices limits);

    [[nodiscard]] fanout& all_shards() noexcept { return links_.all_shards; }

    [[nodiscard]] shard& shard_at(std::size_t which) { return *shards_[which % shards_.size()]; }

    [[nodiscard]] bool is_draining() const noexcept { return links_.is_draining; }

    [[nodiscard]] bool has_sessions() const;

    /// These run handlers that are ready, also those of the journal's follower. False if there was
    /// none.
    bool run_one(std::size_t which);
    bool run_all(std::size_t which);
    bool run_shards();

    /// During a shortage, the budget refuses all history. Returns false if nothing has changed.
    bool set_memory_short(bool is_short);
    void expire_caches(std::size_t which);

    void begin_drain();
    void cut_off_sessions();
    /// Each hub closes in a session of its own.
    void close_hubs();
    void check_nothing_is_left() const;

private:
    bool has_run(shard& one, std::size_t handlers);

    trace& trace_;
    shard_links links_;
    memory_charge upload_{&links_.budget}; // Held during a shortage.
    std::vector<std::unique_ptr<shard>> shards_;
};

} // namespace streamld::simulation
