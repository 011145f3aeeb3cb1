#include "store/sqlite/retention/sweeper.hpp"

#include "store/sqlite/append/staging_merge.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/read/journal_table.hpp"
#include "store/sqlite/schema/schema.hpp"

#include <algorithm>
#include <array>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t idempotency_seconds = 86'400; // An idempotency key lives at least this long.

// An event leaves at most one dead row in the journal, so at most a third die during a cycle.
constexpr std::int64_t journal_rows_per_event = 3;
// Saving the position of the journal's sweep adds a page to the commit, so it is done rarely.
constexpr std::int64_t unsaved_journal_rows_max = 8192;

// Among the streams to sweep, this id stands for the search for runs among the deletions that an
// earlier release or an import has written. It mostly reads, so a row costs less.
constexpr std::int64_t run_search_id = -1;
constexpr std::int64_t run_search_finished = -1; // Saved instead of a position.
constexpr std::int64_t searched_rows_per_event = 8;

// A trim holds the write lock, so it leaves further tombstones to the next trim.
constexpr std::int64_t purged_tombstones_max = 100'000;

constexpr const char* tombstones_in_range = R"(
    SELECT id, created_at, key
    FROM streamld_event
    WHERE content_type = 'application/vnd.streamld.tombstone+json'
        AND id >> 40 = ?1 >> 40 AND id > ?1 AND id <= ?2
    ORDER BY id
    LIMIT ?3)";

std::int64_t saved_position(connection& db, const char* key) {
    return db.integer("SELECT value FROM streamld_meta WHERE key = ?1", key).value_or(0);
}

} // namespace

void request_run_search(connection& db) {
    constexpr const char* sql = R"(
        UPDATE streamld_meta
        SET value = (SELECT max(position) FROM streamld_journal)
        WHERE key = 'run_search' AND value + 0 = ?1)";
    db.run(sql, run_search_finished);
}

stream_bounds bounds_after_trim(
    connection& db, const stream_row& stream, const trim_request& request, std::int64_t now
) {
    stream_bounds bounds = stream.info.bounds;
    const offset_t through = std::min(request.through, bounds.head);
    const offset_t floor = std::max(bounds.floor(), request.keep_latest ? 0 : through);
    bounds.horizon = std::max(bounds.horizon, through);
    bounds.kept_after = floor < bounds.horizon ? floor : offset_max;
    if (newest_snapshot(db, stream, through, {})) bounds.has_trimmed_snapshot = true;
    if (!request.keep_latest) return bounds;

    const std::int64_t first = stream.event_id(std::max(floor, bounds.purged_through));
    const std::int64_t last = stream.event_id(bounds.horizon);
    const auto row = db.query(tombstones_in_range, first, last, purged_tombstones_max);
    while (row->step()) {
        const auto [id, created_at, key] =
            row->get<std::int64_t, std::int64_t, std::optional<std::string_view>>();
        if (created_at > now - request.tombstone_age) break;
        if (key && !newest_of_key(db, *key, id, last)) bounds.purged_through = offset_of(id);
    }
    return bounds;
}

sweeper::sweeper(write_transaction& tx, sweep_plan& plan) : tx_(tx), plan_(plan) {
    if (stored_format(db_) != current_format) return;
    find_work();
    constexpr const char* oldest =
        "SELECT created_at FROM streamld_staged_event ORDER BY slot LIMIT 1";
    schedule_drain(db_.integer(oldest));
}

void sweeper::find_work() {
    static const std::string unfinished = R"(
        SELECT id
        FROM streamld_stream AS s
        WHERE (kept_after IS NOT NULL
            OR EXISTS (SELECT 1 FROM streamld_event WHERE id > s.id << 40 AND id <= (s.id << 40) + s.horizon)
            OR EXISTS (SELECT 1 FROM streamld_idempotency WHERE stream = s.id AND last <= s.horizon)))";
    static const std::string all = unfinished + " AND horizon > 0";
    static const std::string changed = unfinished + " AND change_number > ?1 AND +horizon > 0";
    const auto since = std::exchange(examined_change_, newest_change(db_));
    const auto row = since ? db_.query(changed.c_str(), since) : db_.query(all.c_str());
    while (row->step())
        streams_.insert(row->get<std::int64_t>());
    for (const std::int64_t id : requested_sweeps(db_))
        streams_.insert(id);
    if (saved_position(db_, "run_search") != run_search_finished &&
        db_.integer("SELECT 1 FROM streamld_deleted LIMIT 1 OFFSET 1000"))
        streams_.insert(run_search_id);
}

void sweeper::sweep(sweep_piece piece) {
    const auto merge = [this](const std::string& name) {
        tx_.bypass_cache_for_user_triggers();
        tx_.streams().merge(tx_.existing(name));
    };
    // The drain must be faster than the publishers, and it both merges and deletes each row.
    const staging_limits limits = tx_.streams().limits();
    if (plan_.drain_at)
        schedule_drain(drain_staging(db_, piece.rows * 3 / 2, tx_.now(), limits, merge));
    // The new rows reuse the pages that the drain has freed, which this commit writes anyway.
    tx_.streams().flush();
    delete_hidden_rows(piece, tx_.now());
}

void sweeper::before_commit() {
    if (tx_.streams().has_staged() && !plan_.drain_at) schedule_drain(tx_.now());
    if (tx_.has_run_users_write()) find_work();
}

// The extra second leaves the work to the group commits of a busy gateway, if there is one.
void sweeper::schedule_drain(std::optional<std::int64_t> oldest_staged_at) {
    plan_.drain_at.reset();
    if (!oldest_staged_at) return;
    const std::int64_t age = std::abs(std::time(nullptr) - *oldest_staged_at);
    // Raised limits end when staging stops, which an idle writer checks each second.
    const std::int64_t wait_min = tx_.streams().limits().seconds() > staged_seconds_max ? 1 : 0;
    const std::chrono::seconds wait(std::max(staged_seconds_max + 1 - age, wait_min));
    plan_.drain_at = std::chrono::steady_clock::now() + wait;
}

void sweeper::delete_hidden_rows(sweep_piece piece, std::int64_t now) {
    left_ = piece;
    keys_left_ = piece.rows;
    auto turns = std::min(std::ssize(streams_), static_cast<std::ptrdiff_t>(piece.rows));
    for (; turns > 0 && left_.rows > 0 && left_.bytes > 0 && keys_left_ > 0; --turns) {
        const auto next = streams_.upper_bound(last_id_);
        last_id_ = next == streams_.end() ? *streams_.begin() : *next;
        if (!sweep_stream(last_id_, now)) continue;
        finished_.push_back(last_id_);
        db_.run("DELETE FROM streamld_meta WHERE key = 'sweep.' || ?1", last_id_);
    }
    if (const auto deletions = std::exchange(deletions_, 0); deletions > 0) {
        sweep_runs(deletions * journal_rows_per_event);
        left_.rows -= dropped_staged_events(deletions);
    }
    if (const auto rows = (piece.rows - left_.rows) * journal_rows_per_event; rows > 0) {
        if (!journal_position_) journal_position_ = saved_position(db_, "journal_sweep");
        journal_position_ = sweep_journal(db_, *journal_position_, rows, false);
        unsaved_journal_rows_ += rows;
    }
    const bool is_done = finished_.size() == streams_.size();
    if (unsaved_journal_rows_ < (is_done ? 1 : unsaved_journal_rows_max)) return;
    save_meta(db_, "journal_sweep", std::to_string(*journal_position_));
    unsaved_journal_rows_ = 0;
}

void sweeper::committed() noexcept {
    for (const std::int64_t id : finished_)
        streams_.erase(id);
    finished_.clear();
}

// The sweeper never sees the events that were staged when their stream was deleted, but their rows
// in the journal are dead too. Those rows are recent, and the estimate counts each position once.
std::int64_t sweeper::dropped_staged_events(std::int64_t deletions) {
    const std::int64_t head = journal_head(db_);
    counted_through_ = std::clamp(counted_through_, head - tx_.streams().limits().rows(), head);
    const auto events = std::min(deletions * staged_stream_events_max, head - counted_through_);
    counted_through_ += events;
    return events;
}

// A row in a run dies only if its name is deleted again, so the runs have a slower cycle.
void sweeper::sweep_runs(std::int64_t rows) {
    const std::int64_t next = sweep_journal(db_, saved_position(db_, "run_sweep"), rows, true);
    save_meta(db_, "run_sweep", std::to_string(next));
}

bool sweeper::search_runs() {
    const std::int64_t after = saved_position(db_, "run_search");
    if (after == run_search_finished) return true;
    const std::int64_t rows = std::exchange(left_.rows, 0) * searched_rows_per_event;
    const std::int64_t next = sweep_journal(db_, after, rows, false);
    const bool has_wrapped = next <= after;
    save_meta(db_, "run_search", std::to_string(has_wrapped ? run_search_finished : next));
    return has_wrapped;
}

bool sweeper::sweep_stream(std::int64_t id, std::int64_t now) {
    constexpr const char* bounds = R"(
        SELECT coalesce(kept_after, horizon), max(coalesce(kept_after, horizon), coalesce(compacted_through, 0)),
            horizon, purged_through
        FROM streamld_stream
        WHERE id = ?1)";
    // Younger keys follow the older ones, so it is enough to examine the first ?4.
    constexpr const char* delete_keys = R"(
        DELETE FROM streamld_idempotency
        WHERE stream = ?1 AND token IN (
            SELECT token
            FROM (
                SELECT token, created_at
                FROM streamld_idempotency
                WHERE stream = ?1 AND last <= ?2
                ORDER BY last
                LIMIT ?4)
            WHERE created_at < ?3))";
    if (id == run_search_id) return search_runs();
    // The row is read each time, because another gateway may have given the id to a new stream.
    const auto row = db_.query(bounds, id);
    if (!row->step()) return sweep_deleted(id);
    const auto [floor, compacted, horizon, purged] =
        row->get<offset_t, offset_t, offset_t, offset_t>();
    row->reset();
    keys_left_ -= db_.run(delete_keys, id, horizon, now - idempotency_seconds, keys_left_);
    // A tombstone must outlive the older events of its key, or one of them would reappear.
    const bool are_tombstones_done = delete_tombstones(id, std::min(purged, compacted));
    return delete_events(id, floor) && compact(id, compacted, horizon) && are_tombstones_done &&
           purged <= compacted && keys_left_ > 0;
}

bool sweeper::sweep_deleted(std::int64_t id) {
    static constexpr std::array deletions{
        R"(DELETE FROM streamld_idempotency WHERE stream = ?1
           AND token IN (SELECT token FROM streamld_idempotency WHERE stream = ?1 LIMIT ?2))",
        R"(DELETE FROM streamld_consumer WHERE stream = ?1
           AND name IN (SELECT name FROM streamld_consumer WHERE stream = ?1 LIMIT ?2))",
        R"(DELETE FROM streamld_key_expiry WHERE stream = ?1
           AND key IN (SELECT key FROM streamld_key_expiry WHERE stream = ?1 LIMIT ?2))",
        R"(DELETE FROM streamld_attribute WHERE stream = ?1
           AND name IN (SELECT name FROM streamld_attribute WHERE stream = ?1 LIMIT ?2))",
    };
    if (!db_.integer("SELECT 1 FROM streamld_spare_id WHERE is_swept = 0 AND id = ?1", id))
        return true;
    const bool are_events_gone = delete_events(id, stream_offset_max);
    for (const char* const sql : deletions)
        keys_left_ -= db_.run(sql, id, keys_left_);
    if (!are_events_gone || keys_left_ == 0) return false;
    db_.run("UPDATE streamld_spare_id SET is_swept = 1 WHERE is_swept = 0 AND id = ?1", id);
    left_.rows -= 2; // The journal rows of its close and of the previous deletion are dead, too.
    ++deletions_;
    return true;
}

offset_t sweeper::take_events(std::int64_t id, offset_t after, offset_t through) {
    const auto row = query_sizes(db_, packed_id(id, after), packed_id(id, through));
    for (; row->step(); --left_.rows) {
        const auto [event_id, bytes] = row->get<std::int64_t, std::int64_t>();
        if (left_.rows <= 0 || left_.bytes <= 0) return offset_of(event_id) - 1;
        left_.bytes -= bytes;
    }
    return through;
}

bool sweeper::delete_events(std::int64_t id, offset_t through) {
    const offset_t last = take_events(id, 0, through);
    constexpr const char* sql = "DELETE FROM streamld_event WHERE id > ?1 AND id <= ?2";
    db_.run(sql, packed_id(id, 0), packed_id(id, last));
    return last == through;
}

// Each newly trimmed event deletes the previous event of its key, or itself if it has no key.
bool sweeper::compact(std::int64_t id, offset_t after, offset_t horizon) {
    constexpr const char* sql = R"(
        DELETE FROM streamld_event
        WHERE id IN (
            SELECT iif(e.key IS NULL, e.id, (
                SELECT max(p.id)
                FROM streamld_event AS p
                WHERE p.id >> 40 = ?1 >> 40 AND p.key = e.key AND p.id < e.id))
            FROM streamld_event AS e
            WHERE e.id > ?1 AND e.id <= ?2))";
    if (after >= horizon) return true;
    const offset_t last = take_events(id, after, horizon);
    db_.run(sql, packed_id(id, after), packed_id(id, last));
    db_.run("UPDATE streamld_stream SET compacted_through = ?2 WHERE id = ?1", id, last);
    return last == horizon;
}

// Tombstones do not reduce the budget, because compact() has already counted each of them.
bool sweeper::delete_tombstones(std::int64_t id, offset_t through) {
    static const std::string sql =
        std::string("DELETE FROM streamld_event WHERE id IN (SELECT id FROM (") +
        tombstones_in_range + "))";
    return through == 0 ||
           db_.run(sql.c_str(), packed_id(id, 0), packed_id(id, through), left_.rows) < left_.rows;
}

} // namespace streamld::store::sqlite
