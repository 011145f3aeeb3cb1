#pragma once
// Owns the parts that one shard's subscriptions share, and shuts them down. Single thread.

#include "hub/common/frame_cache.hpp"
#include "hub/live/stale_streams.hpp"
#include "hub/live/tail_follower.hpp"
#include "hub/reader_memory.hpp"
#include "hub/reads/loss_lookup.hpp"
#include "hub/reads/shared_reads.hpp"

namespace streamld {

/// What the hub needs from hub/pattern/, which is a layer above it.
class feed_owner {
public:
    virtual ~feed_owner() = default;
    virtual void notify_all() noexcept = 0;
    virtual void close() = 0;
};

class hub {
public:
    /// Registers the shard with `group`. This must precede all traffic.
    hub(store::log_reader& engine, fanout& group, turn& owner, probes& counters, hub_limits limits);
    hub(const hub&) = delete;

    /// `feeds` must live until close() has returned.
    void set_feeds(feed_owner& feeds) noexcept { feeds_ = &feeds; }

    void notify_feeds() noexcept;

    /// Evicts the events that have been cached for a few seconds, because no notification reports
    /// the trims of other processes. The shard calls this several times per second.
    void expire_caches(std::chrono::steady_clock::time_point now) noexcept;

    /// Waits for `time`, or until begin_drain() or close() is called.
    boost::asio::awaitable<void> pause(std::chrono::milliseconds time) {
        return pauses_.pause(time);
    }

    /// Tells the subscriptions to send their cached events, and then to end.
    void begin_drain();
    boost::asio::awaitable<void> close();

    [[nodiscard]] const hub_limits& limits() const noexcept { return limits_; }

    void set_reads_max(std::size_t count) noexcept { limits_.reads_max = count; }

    [[nodiscard]] turn& shard_turn() noexcept { return turn_; }

    [[nodiscard]] probes& shard_probes() noexcept { return probes_; }

    [[nodiscard]] bool is_draining() const noexcept { return is_draining_; }

private:
    turn& turn_;
    probes& probes_;
    hub_limits limits_;
    feed_owner* feeds_ = nullptr;
    std::chrono::steady_clock::time_point next_expiry_;
    pause_list pauses_{turn_.loop()};
    bool is_draining_ = false;

public:
    frame_cache tail_cache{limits_.tail_bytes_max, &probes_.tail_bytes};
    frame_cache feed_cache{limits_.feed_bytes_max()};
    row_numbers rows{limits_.row_bytes_max};
    history_allowance allowance{limits_};
    read_queue queue;
    shared_reads reads{queue, allowance, limits_};
    tail_registry tails;
    tail_follower follower{reads, tails, tail_cache, rows, pauses_};
    stale_streams stale;
    loss_lookup losses;
    const std::shared_ptr<batch_index> counted_batches = std::make_shared<batch_index>();
};

} // namespace streamld
