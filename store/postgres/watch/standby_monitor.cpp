#include "store/postgres/watch/standby_monitor.hpp"

#include "store/errors.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

// A standby that is still fetching a backlog does not stay without new WAL for this long.
constexpr std::chrono::milliseconds standby_quiet_time{250};
constexpr std::chrono::seconds standby_lag_threshold{5};
// A gateway at the primary assigns positions every second.
constexpr std::chrono::seconds journal_stall_threshold{5};
constexpr std::chrono::seconds complete_poll_interval{1};

constexpr const char* journal_stall_message =
    "patterns cannot advance on this read replica, because no gateway is assigning positions to "
    "new events; run a gateway without --read-only on the primary";

// Without pg_read_all_stats, only the receiver's pid is visible. That hides one failure: a receiver
// stays alive if the primary's timeline forked before the standby's position.
constexpr const char* select_standby_status = R"(
SELECT pg_is_in_recovery(),
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()::text ELSE pg_current_snapshot()::text END,
    coalesce((SELECT pid FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming'), 0)::bigint,
    coalesce(pg_last_wal_replay_lsn() >= pg_last_wal_receive_lsn(), false),
    coalesce(date_part('epoch', pg_last_xact_replay_timestamp()) * 1000, 0)::bigint,
    (date_part('epoch', clock_timestamp()) * 1000)::bigint)";

// Checks the transactions that were in progress in $1, and a bounded number of newer ones. The rest
// count as not yet begun, so their changes are reported again.
constexpr const char* select_standby_snapshot = R"(
WITH bounds AS (
    SELECT oldest, low, least(pg_snapshot_xmax(s)::text::bigint, low + 50000) AS high
    FROM pg_current_snapshot() AS s
    CROSS JOIN LATERAL (SELECT pg_snapshot_xmin(s)::text::bigint AS oldest) AS o
    CROSS JOIN LATERAL (SELECT greatest(oldest, pg_snapshot_xmax($1::pg_snapshot)::text::bigint) AS low) AS l
)
SELECT (
    SELECT concat(coalesce(min(id), high), ':', high, ':', string_agg(id::text, ',' ORDER BY id))
    FROM (SELECT pg_snapshot_xip($1::pg_snapshot)::text::bigint UNION ALL SELECT generate_series(low, high - 1)) AS c (id)
    WHERE CASE WHEN id >= oldest AND id < high THEN pg_xact_status(id::text::xid8) = 'in progress' END)
FROM bounds)";

void log_replica_state(store_observer& observer, replica_state state) {
    switch (state) {
    case replica_state::streaming:
        return observer.trouble({}, "the standby has caught up with its primary");
    case replica_state::primary:
        return observer.trouble({}, "the database is a primary; this gateway remains read-only");
    case replica_state::lagging:
        return observer.warning("the standby lags behind its primary; new events are delayed");
    case replica_state::disconnected:
        return observer.warning(
            "the standby is not connected to its primary; new events are delayed"
        );
    }
}

} // namespace

struct standby_monitor::status_row {
    bool is_standby = false;
    std::string replayed;
    std::int64_t receiver = 0;
    bool has_replayed_all = false; // Of what it has received.
    std::int64_t commit_ms = 0;
    std::int64_t now_ms = 0;
};

awaitable<bool> standby_monitor::poll(connection& db, deadline_t until) {
    const auto asked_at = clock::now();
    const result row = co_await ask(db, query(select_standby_status), until);
    const auto status = row.one<status_row>();
    const bool is_due = status.replayed != replayed_ || asked_at >= next_complete_poll_;
    if (is_due) {
        const result queued = co_await ask(db, query("SELECT streamld.first_queued()"), until);
        const auto serial = queued.one<std::int64_t>();
        if (std::exchange(first_queued_, serial) != serial) queued_since_ = asked_at;
        next_complete_poll_ = asked_at + complete_poll_interval;
    }
    replica_figures next = figures();
    update(next, status, asked_at);
    // Time in which the standby lags does not count, because the positions may be on their way.
    next.is_journal_stalled =
        first_queued_ != 0 && next.current_as_of >= queued_since_ + journal_stall_threshold;
    publish(next);
    co_return is_due;
}

void standby_monitor::update(
    replica_figures& next, const status_row& status, clock::time_point asked_at
) {
    const bool has_replayed = status.replayed != replayed_;
    replayed_ = status.replayed;
    if (has_replayed) ++next.version;
    if (!status.is_standby) {
        next.state = replica_state::primary;
        next.current_as_of = asked_at;
        return;
    }

    // A receiver that the primary rejects exists for a moment, so a new one must be seen twice.
    const std::int64_t receiver = status.receiver;
    const bool is_connected = receiver != 0 && receiver == receiver_.value_or(receiver);
    const bool is_drained = is_connected && status.has_replayed_all;
    if (has_replayed || !is_drained) quiet_since_ = asked_at;
    if (asked_at - quiet_since_ >= standby_quiet_time) next.current_as_of = asked_at;

    const std::int64_t commit_ms = status.commit_ms;
    if (commit_ms != 0 && commit_ms != last_commit_ms_) {
        const std::chrono::milliseconds age(status.now_ms - commit_ms);
        const auto committed_at = std::min(asked_at, asked_at - age);
        const bool starts_behind = !receiver_ && !is_drained;
        if (starts_behind || committed_at > next.current_as_of) next.current_as_of = committed_at;
    }
    last_commit_ms_ = commit_ms;
    receiver_ = receiver;

    const bool lags = asked_at - next.current_as_of > standby_lag_threshold;
    next.state = lags ? replica_state::lagging : replica_state::streaming;
    if (!is_connected) next.state = replica_state::disconnected;
}

void standby_monitor::publish(const replica_figures& next) {
    const replica_figures before = figures();
    if (next.state != before.state) log_replica_state(observer_, next.state);
    if (next.is_journal_stalled && !before.is_journal_stalled)
        observer_.warning(journal_stall_message);
    if (!next.is_journal_stalled && before.is_journal_stalled)
        observer_.trouble({}, "patterns are advancing again");
    const std::lock_guard lock(mutex_);
    figures_ = next;
}

void standby_monitor::require_advancing_journal() const {
    if (figures().is_journal_stalled) throw error(errc::unavailable, journal_stall_message);
}

replica_figures standby_monitor::figures() const {
    const std::lock_guard lock(mutex_);
    return figures_;
}

awaitable<std::string>
read_standby_snapshot(connection& db, std::string previous, deadline_t until) {
    if (previous.empty()) previous = "1:1:";
    const result row = co_await ask(db, query(select_standby_snapshot, previous), until);
    co_return row.one<std::string>();
}

} // namespace streamld::store::postgres
