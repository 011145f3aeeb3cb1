#pragma once
// The parts of the Postgres engine that all of its views share: the thread, the connections and the
// background work. It connects those parts, and starts and stops them. The members are declared in
// the order of their dependencies. Functions run on the loop unless they say otherwise.

#include "store/common/closer.hpp"
#include "store/postgres/admin/health_checks.hpp"
#include "store/postgres/append/appender.hpp"
#include "store/postgres/append/transaction.hpp"
#include "store/postgres/read/journal_table.hpp"
#include "store/postgres/retention/sweeper.hpp"
#include "store/postgres/watch/listener.hpp"

#include <atomic>
#include <mutex>

namespace streamld::store::postgres {

class engine_core {
public:
    engine_core(const dsn& where, const open_options& chosen, store_observer& given);

    /// Finishes the accepted work, and then ends the background work. Any other thread; it blocks.
    void stop();

    /// The same without blocking the caller.
    boost::asio::awaitable<void> close();

    /// See store_health::probe().
    boost::asio::awaitable<nothing> probe(caller_lane& lane, deadline_t deadline);

    /// Any thread.
    [[nodiscard]] engine_figures figures() const noexcept;

    [[nodiscard]] bool is_read_only() const noexcept { return options.postgres.is_read_only; }

private:
    /// With `is_in_order`, the commits of a stream are reported in the order in which they
    /// happened.
    [[nodiscard]] commit_hooks make_hooks(bool is_in_order);
    void start();
    void close_parts();
    boost::asio::awaitable<void> admit(workload kind, deadline_t until, bool is_new);
    boost::asio::awaitable<void> monitor();
    boost::asio::awaitable<void> measure_size(deadline_t until);

    const dsn where_;

public:
    store_observer& observer;
    const open_options options;
    incident_list incidents{observer};
    engine_loop loop;
    pool connections;
    const commit_hooks hooks = make_hooks(false);
    appender appends;
    transactions open_transactions{loop, connections, hooks};
    notifier peers{loop, connections};
    restore_detector restores{observer, options};
    standby_monitor standby{observer};
    capture_relay captures;
    const watch_services watching;
    watcher changes{watching};
    poller polls{watching, changes};
    listener notifications{watching, where_, changes, polls};
    sweeper sweeps{loop, connections, restores, incidents};
    journal_reader journal{loop, restores, is_read_only() ? &standby : nullptr};
    health_checks checks{loop, connections, incidents, captures};

private:
    signal closing_{loop.executor()};
    bool is_closing_ = false;
    std::atomic<std::uint64_t> store_bytes_{0};
    std::mutex stopping_;
    closer closer_; // Last, because it may still be stopping the others.
};

} // namespace streamld::store::postgres
