#include "store/postgres/watch/restore_detector.hpp"

#include "store/postgres/epochs.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/postgres/schema/sequence_repair.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <format>
#include <limits>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

// Bounds memory and the comparison. The newest observations are kept.
constexpr std::size_t observed_streams_max = 16384;

// A renewal updates every stream, which can take longer than a poll may.
constexpr std::chrono::minutes renewal_timeout{2};

// Allows for a clock that is being adjusted. A failover takes longer than this.
constexpr std::int64_t clock_tolerance_ms = 100;

// The name of a WAL file begins with its timeline. pg_control_checkpoint() reports a new timeline
// only after the next checkpoint.
constexpr const char* select_timeline = R"(
SELECT system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8)
FROM pg_control_system())";

constexpr const char* upsert_timeline = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('timeline', $1)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

/// Timelines of different clusters, as before and after pg_upgrade, cannot be compared.
bool is_other_timeline_of_same_cluster(std::string_view recorded, std::string_view current) {
    const auto cluster = current.substr(0, current.find('/') + 1);
    return !cluster.empty() && recorded.starts_with(cluster) && recorded != current;
}

} // namespace

void restore_detector::observe(const std::string& stream, offset_t head, bool has_ended) {
    // After an outage the head may come from the server that has yet to be checked.
    if (!is_verified()) return;
    if (recent_heads_.size() == observed_streams_max)
        older_heads_ = std::exchange(recent_heads_, {});
    observed_at_ = std::chrono::steady_clock::now();
    auto& known = recent_heads_[stream];
    if (known.state < std::pair(head, has_ended)) known = {{head, has_ended}, observed_at_};
}

void restore_detector::require_no_loss() const {
    if (!awaited_loss_) return;
    if (awaited_loss_ == restore_cause::store_copied)
        throw error(
            errc::unavailable,
            "the database was restored from a dump, and no gateway without --read-only has "
            "renewed its epochs yet"
        );
    throw error(
        errc::unavailable,
        awaited_loss_ == restore_cause::timeline_changed
            ? "the database was promoted, and no gateway without --read-only has checked it for "
              "lost commits yet"
            : "the database lacks commits that this read replica has seen; if a failover has lost "
              "them, run `streamld restore` on the primary"
    );
}

void restore_detector::observe_journal(std::int64_t position) noexcept {
    if (is_verified()) journal_head_ = std::max(journal_head_, position);
}

awaitable<std::optional<restore_cause>> restore_detector::check(connection& db, deadline_t until) {
    auto outages = outages_;
    const auto journal_head = journal_head_; // A later one may be newer than `now`.
    database_state now = co_await read_state(db, until);
    // A connection pooler hides an outage, and a table rewrite causes none.
    if (is_verified() && now.instance != known_->instance) outages = ++outages_;
    if (now.is_standby && !is_read_only_) awaits_promotion_ = true;

    if (!is_verified() && !now.is_standby) now.timeline = co_await read_timeline(db, until);
    auto loss = pending_loss_ ? pending_loss_ : find_rollback(now, journal_head);
    if (!is_verified() && !loss) {
        const bool lacks_events = co_await lacks_observed_events(db, now, until);
        if (lacks_events) loss = restore_cause::event_missing;
    }

    // A standby may still catch up, unless its primary has already renewed the epochs.
    const bool may_write = !now.is_standby && !is_read_only_;
    if (!may_write && loss && (!known_ || now.renewal == known_->renewal)) {
        awaited_loss_ = loss;
        co_return std::nullopt;
    }
    if (loss && may_write) {
        pending_loss_ = loss;
        // A dump that is being loaded would bring its old epochs after the renewal.
        is_renewing_ = now.is_complete && (!known_ || !known_->has_streams || now.has_streams);
        if (!is_renewing_) {
            awaits_promotion_ = false; // If all streams were lost, only a publish ends this state.
            co_return std::nullopt;
        }
        until = std::chrono::steady_clock::now() + renewal_timeout;
        co_await renew(db, now, until);
    }
    if (may_write && now.is_complete) {
        if (!is_verified()) co_await repair_sequences(db, until);
        if (checks_markers_) co_await record_markers(db, now, until);
    }
    if (may_write) awaits_promotion_ = false;
    verified_outages_ = outages;
    const bool has_new_epochs = accept(std::move(now));
    if (has_new_epochs && !loss) loss = restore_cause::epochs_changed;
    co_return loss;
}

awaitable<restore_detector::database_state>
restore_detector::read_state(connection& db, deadline_t until) {
    // A separate statement, because the next one fails on some stores in format 1.
    query select_version(std::format(
        "SELECT value, {} FROM streamld.meta WHERE key = 'schema_version'", has_functions_sql
    ));
    select_version.allow_prepare();
    const result row_of_version = co_await ask(db, std::move(select_version), until);
    if (const auto version = row_of_version.first<std::string, bool>()) {
        const auto& [format, has_functions] = *version;
        if (format != std::to_string(current_format))
            throw error(
                errc::foreign,
                "the store now has format " + format +
                    "; if you have restored an older dump, run `streamld migrate`"
            );
        if (!has_functions) throw error(errc::foreign, outdated_functions_message);
    }

    query select(query_file("watch/database_state"));
    select.allow_prepare();
    const auto requested_at = std::chrono::steady_clock::now();
    const result row = co_await ask(db, std::move(select), until);
    database_state state{row.one<state_row>()};
    state.requested_at = requested_at;
    if (known_) state.timeline = known_->timeline;
    if (known_ && known_->instance == state.instance) state.clock_lag_ms = known_->clock_lag_ms;
    state.clock_lag_ms =
        std::max(state.clock_lag_ms, state.replayed_time_ms.value_or(0) - state.server_time_ms);
    co_return state;
}

awaitable<std::string> restore_detector::read_timeline(connection& db, deadline_t until) {
    try {
        const result row = co_await ask(db, query(select_timeline), until);
        co_return row.one<std::string>();
    } catch (const postgres_fault& fault) {
        const bool is_transient = fault.ends_connection() || fault.sqlstate().starts_with("57");
        if (is_transient) throw;
        if (!std::exchange(has_warned_, true))
            observer_.warning(
                "cannot read the server's timeline (" + fault.database_message() +
                "), so a failover or point-in-time recovery is not detected if no gateway is "
                "running at the time. Grant EXECUTE on pg_control_system(), "
                "pg_current_wal_lsn() and pg_walfile_name(pg_lsn), or run `streamld restore` "
                "after each one"
            );
    }
    co_return std::string();
}

/// A database that refuses a write, as on a full disk, stays readable, and the next check tries
/// again.
awaitable<void>
restore_detector::record_markers(connection& db, const database_state& now, deadline_t until) {
    const std::string timeline = now.is_synchronous ? "" : now.timeline;
    std::string obstacle = now.is_writable ? "" : "this connection may not write to streamld.meta";
    try {
        if (now.is_writable && !now.timeline.empty() && timeline != now.recorded_timeline)
            co_await write_locally(db, query(upsert_timeline, timeline), until);
        if (now.is_writable && !now.has_marker)
            co_await write_locally(db, query(write_restore_marker_sql), until);
    } catch (const postgres_fault& fault) {
        if (db.is_broken()) throw;
        obstacle = fault.database_message();
    }
    if (!now.has_marker && !obstacle.empty() && !std::exchange(has_warned_of_marker_, true))
        observer_.warning(
            "cannot write the restore marker (" + obstacle +
            "); if you restore a dump while no gateway is running, run `streamld restore STORE` "
            "afterwards"
        );
}

std::optional<restore_cause>
restore_detector::find_rollback(const database_state& now, std::int64_t journal_head) const {
    // What was observed on a standby says nothing about what readers saw on its primary.
    const bool has_seen_primary = known_ && !known_->timeline.empty();
    if (checks_markers_ && !has_seen_primary &&
        is_other_timeline_of_same_cluster(now.recorded_timeline, now.timeline))
        return restore_cause::timeline_changed;
    // A logical replica is a copy forever, so a read-only engine waits only on a standby.
    const bool is_starting = !known_ || !known_->is_complete;
    if (checks_markers_ && is_starting && now.is_copy && (now.is_standby || !is_read_only_))
        return restore_cause::store_copied;
    if (!known_) return std::nullopt;
    // Another process renewed the epochs, or a renewal was lost. renew() does nothing in the first
    // case.
    if (now.renewal != known_->renewal) return restore_cause::epochs_changed;
    if (now.journal_head < journal_head) return restore_cause::journal_shortened;
    const bool is_same_journal = now.journal_epoch == known_->journal_epoch;
    if (now.table_id != known_->table_id && !is_same_journal)
        return restore_cause::tables_recreated;
    return std::nullopt;
}

awaitable<bool> restore_detector::lacks_observed_events(
    connection& db, const database_state& now, deadline_t until
) {
    if (recent_heads_.empty() && older_heads_.empty()) co_return false;
    head_map observed = recent_heads_;
    for (const auto& [stream, head] : older_heads_)
        if (head.state >= observed[stream].state) observed[stream] = head;

    // Timestamps are compared only if the history may have forked, because a mirror or an import
    // stores timestamps from another machine's clock. A standby cannot undo a commit while it runs.
    const bool is_same_standby = now.is_standby && now.instance == known_->instance;
    auto written_by_ms = std::numeric_limits<std::int64_t>::max();
    if (!is_same_standby && (now.timeline.empty() || now.timeline != known_->timeline ||
                             now.table_id != known_->table_id)) {
        const auto elapsed = std::max(observed_at_, known_->requested_at) - known_->requested_at;
        written_by_ms = known_->server_time_ms + known_->clock_lag_ms + clock_tolerance_ms +
                        std::chrono::ceil<std::chrono::milliseconds>(elapsed).count();
    }
    // A standby can stay on the old timeline long after a failover, so its clock says nothing about
    // the age of its events. The time of its last commit does.
    column_arrays<std::string_view, offset_t, bool, std::int64_t> heads;
    for (const auto& [stream, head] : observed) {
        const bool was_replayed =
            !is_same_standby && known_->replayed_time_ms && head.since < known_->requested_at;
        heads.add_row(
            stream,
            head.state.first,
            head.state.second,
            was_replayed ? *known_->replayed_time_ms + clock_tolerance_ms : written_by_ms
        );
    }
    query find(query_file("watch/find_missing_event"), heads, written_by_ms);
    const result missing = co_await ask(db, std::move(find), until);
    co_return missing.rows() > 0;
}

/// Renews the epochs unless another process has done so, and brings `now` up to date.
awaitable<void> restore_detector::renew(connection& db, database_state& now, deadline_t until) {
    std::string known_renewal = known_ ? known_->renewal : now.renewal;
    // The renewal in a copy can have the ID of another cluster's transaction.
    if (pending_loss_ == restore_cause::store_copied) known_renewal.clear();
    co_await renew_epochs_once(db, known_renewal, until);
    std::string timeline = now.timeline;
    now = co_await read_state(db, until);
    now.timeline = std::move(timeline);
}

/// Makes `now` the baseline for the next check. Returns true if it has new epochs.
bool restore_detector::accept(database_state now) {
    const bool had_journal = known_ && !known_->journal_epoch.empty();
    const bool has_new_epochs = had_journal && now.journal_epoch != known_->journal_epoch;
    const bool has_journal_advanced = !known_ || now.journal_head != known_->journal_head;
    if (has_new_epochs || pending_loss_ || (known_ && now.renewal != known_->renewal)) {
        recent_heads_.clear();
        older_heads_.clear();
        journal_head_ = 0;
    } else if (has_journal_advanced && !recent_heads_.empty()) {
        // The journal advanced after the older heads were observed, so it now vouches for them.
        older_heads_ = std::exchange(recent_heads_, {});
    }
    journal_head_ = std::max(journal_head_, now.journal_head);
    pending_loss_.reset();
    awaited_loss_.reset();
    is_renewing_ = false;
    known_ = std::move(now);
    return has_new_epochs;
}

} // namespace streamld::store::postgres
