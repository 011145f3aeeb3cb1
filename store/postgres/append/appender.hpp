#pragma once
// Group commit on Postgres. append() is called from any thread; everything else is the engine's
// loop. What waits goes together into one transaction of the main lane, which waits for nobody's
// lock: a stream that another transaction holds moves to the held lanes, with all its publishes,
// and delays only itself. It comes back when its queue there is empty. With a short wait for locks
// in the main lane instead, one held stream would delay each group by that time.
//
// The gateway and Postgres take turns, because only one group is in flight. On two cores,
// overlapping two groups gains nothing. Smaller groups are slower, and so is sending a group
// without waiting for more publishes.

#include "store/options.hpp"
#include "store/postgres/append/group_commit.hpp"
#include "store/postgres/append/held_streams.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <atomic>
#include <mutex>

namespace streamld::store::postgres {

class appender {
public:
    appender(
        engine_loop& loop,
        pool& connections,
        const open_options& options,
        incident_list& incidents,
        commit_hooks hooks
    );

    /// Throws errc::busy where too much waits or the deadline passes first.
    boost::asio::awaitable<append_outcome> append(checked_append publish, deadline_t deadline);

    void start();

    /// Takes nothing new, finishes what is accepted; the lanes then end. Any thread first, then the
    /// loop.
    void refuse_new() noexcept;
    void close() noexcept;

    [[nodiscard]] std::size_t waiting() const noexcept {
        return counts_.publishes.load(std::memory_order_relaxed);
    }

    [[nodiscard]] std::size_t held_streams_now() const noexcept { return held_.count(); }

private:
    void push(pending_ptr next);
    [[nodiscard]] bool is_full(std::size_t bytes) const noexcept;
    void take_inbox();
    void route(append_list arrived);
    boost::asio::awaitable<void> serve_groups();
    boost::asio::awaitable<void> gather();
    void await_in_inbox(std::size_t publishes);
    [[nodiscard]] bool must_wait_for_some();
    boost::asio::awaitable<lease> writer();
    boost::asio::awaitable<void> expire();

    engine_loop& loop_;
    const open_options options_;
    pool& pool_;
    append_counts counts_; // Before what holds publishes.
    group_commit commit_;

    std::mutex mutex_;
    append_list inbox_;
    std::size_t awaited_ = 1; // So many in the inbox wake the loop.
    bool is_wake_posted_ = false;
    bool is_refusing_ = false;

    // The loop's only.
    append_queue queue_;
    past_group last_group_;
    signal changed_;
    signal expiring_; // The expiry's own, so that a busy door does not wake it.
    held_streams held_;
    bool is_committing_ = false;
    bool is_expiry_idle_ = false;
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
