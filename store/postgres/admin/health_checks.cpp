#include "store/postgres/admin/health_checks.hpp"

#include "store/postgres/append/append_group.hpp"
#include "store/postgres/consumer_table.hpp"
#include "store/postgres/read/event_table.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <random>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds check_lock_wait{700};
constexpr std::chrono::milliseconds blocker_search_delay{200};
constexpr std::chrono::seconds capture_delay_max{1};
// The statements before an overdue commit can run this long.
constexpr std::chrono::seconds overdue_age_min{10};

constexpr const char* count_stalled_commits = R"(
SELECT count(*), count(*) FILTER (WHERE wait_event = 'SyncRep')
FROM pg_stat_activity
WHERE (datname, usename) = (current_database(), session_user)
    AND (wait_event = 'SyncRep' OR state = 'active' AND query = 'COMMIT')
    AND coalesce(query_start, '-infinity') < now() - interval '1s')";

/// Releases each lock before it takes the next one, so that it cannot cause a deadlock.
query lock_tables_query(const std::string& mode, const std::string& privilege) {
    return query(
        R"(
DO $$
DECLARE
    name regclass;
BEGIN
    FOR name IN
        SELECT oid
        FROM pg_class
        WHERE relnamespace = 'streamld'::regnamespace AND relkind = 'r' AND relname NOT LIKE 'capture%'
            AND has_table_privilege(oid, ')" +
        privilege + R"(')
    LOOP
        BEGIN
            EXECUTE format('LOCK TABLE %s IN )" +
        mode + R"( MODE', name);
            RAISE SQLSTATE 'SL000';
        EXCEPTION
            WHEN SQLSTATE 'SL000' THEN NULL;
        END;
    END LOOP;
END
$$)"
    );
}

/// Returns a JSON string that does not compress, and that does not fit in a page that is in use.
std::string large_payload() {
    std::minstd_rand random(std::random_device{}());
    std::string text(16384, ' ');
    std::ranges::generate(text, [&] { return static_cast<char>('a' + random() % 26); });
    return '"' + text + '"';
}

checked_append trial_publish(std::string stream, std::string payload) {
    return check_append(append_request(std::move(stream), new_event(std::move(payload))));
}

} // namespace

awaitable<std::uint64_t> read_store_size(connection& db, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT coalesce(sum(pg_total_relation_size(c.oid)), 0)::bigint
        FROM pg_class AS c
        WHERE c.relnamespace = 'streamld'::regnamespace AND c.relkind = 'r')";
    const result size = co_await ask(db, query(sql), deadline);
    co_return size.one<std::uint64_t>();
}

struct health_checks::blocker_search {
    explicit blocker_search(const boost::asio::any_io_executor& loop) : changed(loop) {}

    std::int64_t pid = 0;
    signal changed;
    std::optional<lock_holder> blocker;
    bool is_wanted = true;
};

awaitable<diagnosis> health_checks::check(work_item work, deadline_t deadline) {
    diagnosis found;
    if (work.kind == work_kind::retention) co_return found;
    if (work.kind != work_kind::read && awaits_standby_) {
        // Those commits also hold the locks of their streams, which is not a separate problem.
        if (work.kind != work_kind::stream_lock)
            found.failure.emplace(failure_cause::missing_standby);
        co_return found;
    }
    if (work.kind == work_kind::capture) co_return co_await check_capture(work.subject, deadline);
    if (work.kind == work_kind::stream_lock)
        co_return co_await check_stream_lock(work.subject, deadline);
    auto checking = work.kind == work_kind::read ? check_reads(deadline) : check_writes(deadline);
    try {
        found = co_await std::move(checking);
    } catch (const error& failure) {
        found.failure = classify(failure);
    }
    // Requests can also wait for the lock of a row that the check does not need.
    if (!found.blocker) found.blocker = co_await find_blocker(0, deadline);
    co_return found;
}

awaitable<diagnosis> health_checks::check_reads(deadline_t deadline) {
    const std::vector<read_request> page(1, {.stream = health_check_stream});
    auto statements = pipeline_of(
        lock_tables_query("ACCESS SHARE", "SELECT"),
        pages_query(page, page.front().bytes_max),
        "ROLLBACK"
    );
    std::vector<result> rows;
    co_return co_await run_transaction(workload::service, std::move(statements), deadline, rows);
}

awaitable<diagnosis> health_checks::check_writes(deadline_t deadline) {
    const checked_append publish = trial_publish(health_check_stream, large_payload());
    const std::vector<const checked_append*> group(1, &publish);
    auto statements = pipeline_of(
        lock_tables_query("ROW EXCLUSIVE", "UPDATE"),
        "SAVEPOINT trial",
        append_query(group, check_lock_wait),
        save_offset_query(health_check_stream, "health-check", 0),
        "ROLLBACK TO trial",
        write_probe_sql,
        "COMMIT"
    );
    std::vector<result> rows;
    co_return co_await run_transaction(workload::probe, std::move(statements), deadline, rows);
}

/// Only a wait for a lock counts as a failure. The check of writes finds the other causes.
awaitable<diagnosis> health_checks::check_stream_lock(std::string stream, deadline_t deadline) {
    const checked_append publish = trial_publish(std::move(stream), "null");
    const std::vector<const checked_append*> group(1, &publish);
    std::vector<query> statements = awaited_append_queries(group, check_lock_wait);
    statements.emplace_back("ROLLBACK");
    std::vector<result> rows;
    diagnosis found =
        co_await run_transaction(workload::probe, std::move(statements), deadline, rows);
    const bool is_locked =
        rows.empty() ? found.failure && found.failure->which() == errc::busy
                     : answers_of(rows.at(rows.size() - 2)).at(0).verdict == append_verdict::held;
    found.failure.reset();
    if (is_locked) found.failure.emplace(failure_cause::stream_locked);
    co_return found;
}

awaitable<diagnosis> health_checks::check_capture(std::string capture, deadline_t deadline) {
    lease db = co_await pool_.acquire(workload::service, deadline);
    std::string stream;
    std::string through;
    try {
        stream = co_await captures_.find_delayed_stream(*db, capture, deadline);
        through = co_await find_newest_queued(*db, stream, "NaN", deadline);
    } catch (const postgres_fault& fault) {
        // If the relay cannot read the queue either, no change can be published.
        const diagnosis relay{incidents_.failure_of(work_kind::capture_relay)};
        if (fault.ends_connection() || !relay.failure) throw;
        co_return relay;
    }
    if (through.empty()) co_return diagnosis();
    db.give_back();
    const auto due_at = clock::now() + capture_delay_max;
    diagnosis found = co_await check_stream_lock(stream, deadline);
    signal timer(loop_.executor());
    co_await timer.wait(due_at);

    db = co_await pool_.acquire(workload::service, deadline);
    const std::string remaining = co_await find_newest_queued(*db, stream, through, deadline);
    if (remaining.empty()) co_return diagnosis();
    if (!found.failure) found.failure = incidents_.failure_of(work_kind::capture_relay);
    if (!found.failure) found.failure.emplace(failure_cause::capture_backlog);
    co_return found;
}

/// Runs the statements, the last of which must end the transaction. `rows` receives their results.
awaitable<diagnosis> health_checks::run_transaction(
    workload kind, std::vector<query> statements, deadline_t deadline, std::vector<result>& rows
) {
    const lease db = co_await pool_.acquire(kind, deadline);
    time_limits limits = time_limits::until(deadline);
    limits.lock_wait = check_lock_wait;
    // Behind a pooler, the process is known only inside a transaction.
    auto opening = pipeline_of(begin_sql, "SELECT pg_backend_pid()");
    const auto state = std::make_shared<blocker_search>(loop_.executor());
    diagnosis found;
    try {
        const auto opened = co_await db->exchange(std::move(opening), deadline, limits);
        state->pid = opened.at(1).one<std::int64_t>();
        loop_.spawn(search(state, deadline));
        rows = co_await db->exchange(std::move(statements), deadline, limits);
    } catch (const postgres_fault& fault) {
        pool_.renew_after(fault);
        // An application's trigger or constraint may reject the trial event but accept its own.
        if (!fault.is_rejection() || incidents_.failure_of(work_kind::commit))
            found.failure = classify(fault);
    }
    state->is_wanted = false; // The search must end even if nothing has blocked the check.
    state->changed.notify();
    found.blocker = state->blocker;
    co_return found;
}

awaitable<void> health_checks::search(std::shared_ptr<blocker_search> state, deadline_t deadline) {
    while (state->is_wanted && !state->blocker) {
        co_await state->changed.wait(clock::now() + blocker_search_delay);
        if (state->is_wanted) state->blocker = co_await find_blocker(state->pid, deadline);
    }
}

/// Returns nothing if there is none, or if the server cannot be asked.
awaitable<std::optional<lock_holder>>
health_checks::find_blocker(std::int64_t pid, deadline_t deadline) {
    try {
        const lease db = co_await pool_.acquire(workload::watch, deadline);
        query select(query_file("admin/find_blocker"), pid);
        const result rows = co_await ask(*db, std::move(select), deadline);
        co_return rows.first<lock_holder>();
    } catch (const error&) {
        co_return std::nullopt;
    }
}

awaitable<void> health_checks::inspect_overdue(deadline_t deadline) {
    const auto asked_at = clock::now();
    if (!pool_.has_overdue()) {
        awaits_standby_ = false;
        co_return;
    }
    result counts;
    try {
        const lease db = co_await pool_.acquire(workload::watch, deadline);
        counts = co_await ask(*db, query(count_stalled_commits), deadline);
    } catch (const error&) {
        awaits_standby_ = false;
        throw;
    }
    const auto [stalled, awaiting_standby] = counts.one<std::int64_t, std::int64_t>();
    awaits_standby_ = awaiting_standby > 0;
    if (stalled == 0) pool_.close_overdue(asked_at - overdue_age_min);
}

} // namespace streamld::store::postgres
