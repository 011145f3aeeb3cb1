#include "store/postgres/watch/poller.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

// Limits the memory of a poll. Beyond it, the observer must check all streams, because the
// changes cannot be divided among several calls of store_observer::grown().
constexpr std::int64_t changed_max = 131'072;
constexpr std::chrono::seconds poll_timeout{5};
// Publishers that omitted NOTIFY for the relay can commit late. The poller therefore notifies the
// other gateways until the relay's pause has outgrown both this time and the poll interval.
constexpr std::chrono::milliseconds relayed_pause_min{100};

struct change_row {
    std::string_view snapshot; // Every row has the position of the next poll.
    std::int64_t journal_head = 0;
    std::optional<std::string_view> stream; // NULL in the only row if nothing has changed.
    offset_t head = 0;
    bool is_closed = false;
    std::optional<std::int64_t> deleted_id;
};

} // namespace

void poller::close() noexcept {
    is_closing_ = true;
    relay_.close();
    wakeup_.notify();
    poll_ended_.notify();
}

void poller::request_poll() noexcept {
    is_requested_ = true;
    wakeup_.notify();
}

void poller::note_outage() noexcept {
    engine_.restores.note_outage();
    request_poll();
}

awaitable<void> poller::run() {
    auto regular_at = clock::now();
    while (!is_closing_) {
        const bool is_regular = std::exchange(is_requested_, false) || clock::now() >= regular_at ||
                                polled_.snapshot.empty() || !engine_.restores.is_verified();
        ++polls_begun_;
        try {
            co_await poll(is_regular);
            relay_.note_poll();
        } catch (const error& failure) {
            if (is_closing_) co_return;
            const std::string message =
                "cannot poll for new events: " + classify(failure).for_log();
            engine_.incidents.job_failed({work_kind::poll}, failure, message);
            // Another server may answer next time, with other transaction numbers.
            polled_.snapshot.clear();
            is_requested_ = polls_wanted_ > polls_begun_;
            engine_.restores.note_outage();
        }
        ++polls_ended_;
        poll_ended_.notify();
        const auto now = clock::now();
        if (is_regular) regular_at = now + engine_.options.poll_interval;
        if (!is_requested_ && !is_closing_)
            co_await wakeup_.wait(now + std::min(regular_at - now, relay_.poll_pause()));
    }
}

/// Between the regular polls, the relay asks for polls that replace notifications. The next regular
/// poll reads their changes again, after its check for a restore.
awaitable<void> poller::poll(bool is_regular) {
    const auto until = clock::now() + poll_timeout;
    const lease db = co_await engine_.connections.acquire(workload::watch, until);
    if (!is_regular) {
        newest_ = co_await read_changes(*db, newest_, until);
        co_return;
    }
    const bool is_replica = engine_.options.postgres.is_read_only;
    const bool is_first = polled_.snapshot.empty();
    std::optional<std::string> standby_snapshot;
    if (is_replica) {
        const bool is_due = co_await engine_.standby.poll(*db, until);
        if (!is_due && !is_first && engine_.restores.is_verified()) co_return;
        standby_snapshot = co_await read_standby_snapshot(*db, polled_.snapshot, until);
    }
    const auto restore = co_await engine_.restores.check(*db, until);
    if (restore) {
        polled_.snapshot.clear();
        request_poll();
        changes_.report_restore(*restore);
        co_return;
    }
    if (is_replica) engine_.restores.require_no_loss();
    // A head that is reported from now on can be newer than this poll's result, and so must be
    // kept.
    changes_.forget_old_heads();
    if (is_first) {
        const result row = co_await ask(*db, query(poll_position_sql), until);
        newest_ = row.one<position>();
        if (standby_snapshot) newest_.snapshot = *standby_snapshot;
        polled_ = newest_;
        changes_.report_unknown_changes();
        // Only a poll that reads changes proves the recovery.
        if (engine_.incidents.failure_of(work_kind::poll)) request_poll();
        co_return;
    }
    newest_ = co_await read_changes(*db, polled_, until);
    const bool has_advanced = newest_.journal_head != polled_.journal_head;
    polled_ = {standby_snapshot.value_or(newest_.snapshot), newest_.journal_head};
    // This comes last, so that the gateway knows of new revocations before patterns advance.
    if (is_replica && has_advanced) engine_.observer.journal_advanced();
}

/// changed_streams() of sql/functions/journal.sql returns the commits that the snapshot did not
/// see.
awaitable<poller::position> poller::read_changes(connection& db, position since, deadline_t until) {
    constexpr const char* sql = R"(
        SELECT (SELECT pg_current_snapshot()::text), (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1),
            c.name, c.head, c.is_closed, c.deleted_id
        FROM (SELECT) AS always
        LEFT JOIN streamld.changed_streams($1::pg_snapshot, $2, $3) AS c ON true)";
    query changes(sql, since.snapshot, since.journal_head, changed_max + 1);
    const result rows = co_await ask(db, std::move(changes.allow_prepare()), until);
    engine_.incidents.job_succeeded({work_kind::poll}, "polling for new events works again");
    const auto first = rows.one<change_row>();
    position reached{std::string(first.snapshot), first.journal_head};
    if (rows.rows() > changed_max) {
        changes_.report_unknown_changes();
        co_return reached;
    }
    watcher::stream_list grown;
    watcher::deletion_list deleted;
    for (const change_row& row : rows.all<change_row>()) {
        if (!row.stream) continue;
        store_observer::grown_stream change{std::string(*row.stream), row.head, row.is_closed};
        if (row.deleted_id)
            deleted.emplace_back(std::move(change), *row.deleted_id);
        else
            grown.push_back(std::move(change));
    }
    // A name in both lists belongs to a stream that was deleted and created again.
    changes_.report_deletions(std::move(deleted));
    const auto relayed_pause = std::max(engine_.options.poll_interval, relayed_pause_min);
    changes_.report_heads(std::move(grown), relay_.poll_pause() <= relayed_pause);
    co_return reached;
}

awaitable<void> poller::await_restore_check(deadline_t until, bool is_new_connection) {
    restore_detector& restores = engine_.restores;
    const auto is_checked = [&] { return restores.is_verified() && !restores.awaits_promotion(); };
    if (is_checked()) co_return;
    // An older connection still leads to the same server, but a standby is promoted in place.
    if (!is_new_connection && !restores.is_standby_behind() && !restores.awaits_promotion())
        co_return;
    const std::uint64_t wanted = polls_begun_ + 1;
    polls_wanted_ = wanted;
    request_poll();
    while (polls_ended_ < wanted && !is_checked() && !is_closing_) {
        if (clock::now() >= until)
            throw error(
                errc::busy,
                "the database is reachable again, but the check for a restore did not finish in "
                "time"
            );
        co_await poll_ended_.wait(until);
    }
    if (restores.is_verified()) co_return;
    constexpr const char* unchecked = "the database could not be checked for lost commits";
    if (restores.awaits_promotion() && !restores.is_standby_behind())
        throw postgres_fault(
            error(errc::unavailable, unchecked), "57P03", "it may have been promoted"
        );
    if (restores.is_renewing())
        throw error(
            errc::unavailable, "the database was restored, and its epochs are not renewed yet"
        );
    if (!engine_.options.postgres.is_read_only) co_return;
    restores.require_no_loss();
    throw error(errc::unavailable, unchecked);
}

} // namespace streamld::store::postgres
