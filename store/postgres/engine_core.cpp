#include "store/postgres/engine_core.hpp"

#include "store/postgres/write_transaction.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

// With the listener's connection, these are the ten that --postgres-connections documents.
constexpr std::size_t further_connections = 9;
constexpr std::chrono::seconds monitor_interval{1};
constexpr std::chrono::seconds monitor_timeout{5};
constexpr std::chrono::seconds size_interval{30};

pool_limits pool_limits_for(const postgres_options& options) {
    const std::size_t requested = std::max<std::size_t>(options.connections_max, 1);
    return {.connections_max = requested + further_connections, .workload_max = requested};
}

} // namespace

engine_core::engine_core(const dsn& where, const open_options& chosen, store_observer& given)
    : where_(where), observer(given), options(chosen),
      connections(loop.executor(), where_, pool_limits_for(options.postgres)),
      appends(loop, connections, options, incidents, make_hooks(true)),
      captures(
          loop,
          connections,
          restores,
          [this] {
              if (!notifications.is_receiving()) polls.request_poll();
          },
          observer,
          incidents,
          options
      ),
      watching{
          loop,
          connections,
          options,
          observer,
          incidents,
          peers,
          restores,
          standby,
          [this](std::string_view stream) { captures.note_growth(stream); },
          [this] { captures.note_unknown_growth(); }} {
    connections.on_outage([this] { polls.note_outage(); });
    connections.admit_by([this](workload kind, deadline_t until, bool is_new) {
        return admit(kind, until, is_new);
    });
    loop.post([this] { start(); });
}

void engine_core::start() {
    appends.start();
    peers.start();
    polls.start();
    if (!is_read_only() && options.postgres.notify) notifications.start();
    captures.start();
    loop.spawn(monitor());
    if (!is_read_only()) sweeps.start();
}

void engine_core::stop() {
    const std::lock_guard lock(stopping_);
    appends.refuse_new();
    loop.close([this] { close_parts(); });
}

awaitable<void> engine_core::close() {
    auto stopping = [this] { stop(); };
    co_await closer_.run(std::move(stopping));
}

void engine_core::close_parts() {
    is_closing_ = true;
    closing_.notify();
    open_transactions.close();
    appends.close();
    peers.close();
    captures.close();
    polls.close();
    notifications.close();
    sweeps.close();
    connections.cancel_logins();
}

commit_hooks engine_core::make_hooks(bool is_in_order) {
    commit_hooks made;
    made.committed = [this, is_in_order](commit_report stored, ended_streams ended) {
        if (!stored.empty()) observer.committed(stored);
        if (!changes.note_own(stored, ended, is_in_order)) polls.request_poll();
        if (options.postgres.notify) peers.add(stored, ended);
        if (!ended.empty()) observer.grown(std::move(ended));
    };
    made.deleted = [this](const stream_deletion& deletion) {
        changes.report_deletions({{{deletion.info.stream, deletion.info.bounds.head}, deletion.id}}
        );
        if (options.postgres.notify) peers.add_deletion(deletion.info.stream);
    };
    made.trimmed = [this](std::int64_t events) { sweeps.note_trim(events); };
    made.failed = [this](const postgres_fault& fault) {
        if (fault.may_have_committed()) polls.request_poll();
        connections.renew_after(fault);
    };
    made.request_poll = [this] { polls.request_poll(); };
    return made;
}

/// A standby could be promoted between the check and a publish, so it gets no publish at all.
awaitable<void> engine_core::admit(workload kind, deadline_t until, bool is_new) {
    co_await polls.await_restore_check(until, is_new);
    const bool is_publish = kind == workload::publish || kind == workload::held_publish;
    if (!is_publish || !restores.awaits_promotion()) co_return;
    const postgres_fault fault = fault_of("25006", "the server is a standby");
    connections.renew_after(fault);
    throw postgres_fault(fault);
}

awaitable<nothing> engine_core::probe(caller_lane& lane, deadline_t deadline) {
    if (is_read_only()) {
        auto read = [deadline](connection& db) {
            return ask(db, query(poll_position_sql), deadline);
        };
        co_await lane.run_on<result>(workload::watch, std::move(read), deadline, 2);
        co_await polls.await_restore_check(deadline, true);
        co_return nothing{};
    }
    if (incidents.has_just_succeeded(work_kind::commit) ||
        incidents.has_just_succeeded(work_kind::probe))
        co_return nothing{};
    auto touch = [deadline](connection& db) {
        return write_durably(db, query(write_probe_sql), deadline);
    };
    try {
        co_await lane.run_on<result>(workload::probe, std::move(touch), deadline, 1);
    } catch (const postgres_fault& fault) {
        incidents.job_failed({work_kind::probe}, fault, fault.for_log());
        if (!fault.is_read_only()) throw;
        throw error(
            fault.which(), fault.detail() + " (to serve reads from a standby, use --read-only)"
        );
    }
    incidents.job_succeeded({work_kind::probe}, "the store accepts writes again");
    co_return nothing{};
}

engine_figures engine_core::figures() const noexcept {
    engine_figures sizes;
    sizes.store_bytes = store_bytes_.load(std::memory_order_relaxed);
    sizes.waiting_appends = appends.waiting();
    sizes.is_woken_by_polling = !notifications.is_receiving();
    sizes.connections = connections.open_connections() + (notifications.is_connected() ? 1 : 0);
    sizes.reconnects = notifications.reconnects();
    sizes.held_streams = appends.held_streams_now();
    if (is_read_only()) sizes.replica = standby.figures();
    return sizes;
}

/// Observes what stalled work cannot report itself, and what the metrics cannot wait for.
awaitable<void> engine_core::monitor() {
    for (deadline_t next_size{}; !is_closing_;) {
        for (std::string& capture : captures.take_delayed())
            incidents.request_check({work_kind::capture, std::move(capture)});
        const auto now = clock::now();
        try {
            co_await checks.inspect_overdue(now + monitor_timeout);
            if (now >= next_size) {
                next_size = now + size_interval;
                co_await measure_size(now + monitor_timeout);
            }
        } catch (const error&) {
            // The poller reports outages.
        }
        if (!is_closing_) co_await closing_.wait(now + monitor_interval);
    }
}

awaitable<void> engine_core::measure_size(deadline_t until) {
    const lease db = co_await connections.acquire(workload::watch, until);
    const std::uint64_t size = co_await read_store_size(*db, until);
    store_bytes_.store(size, std::memory_order_relaxed);
}

} // namespace streamld::store::postgres
