#include "store/sqlite/admin/verify.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/admin/verify_queries.hpp"
#include "store/sqlite/migrations.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"

#include <sqlite3.h>

#include <limits>
#include <map>

namespace streamld::store::sqlite {

namespace {

using schema_parts = std::map<std::string, std::string>; // "view streamld_publish" and its SQL.

schema_parts parts_of(connection& db) {
    schema_parts parts;
    statement query(
        db,
        "SELECT type || ' ' || name, sql FROM sqlite_schema WHERE name LIKE 'streamld\\_%' "
        "ESCAPE '\\' AND sql IS NOT NULL"
    );
    while (query.step())
        parts.emplace(query.bytes(0), query.bytes(1));
    return parts;
}

/// What the schema's files make of an empty database, with the additions up to this number.
schema_parts expected_parts(std::int64_t newest_addition) {
    connection fresh(":memory:", patience{}, true);
    for (const auto& step : migrations())
        fresh.execute(std::string(step.sql).c_str());
    for (const auto& step : additions())
        if (step.version <= newest_addition) fresh.execute(std::string(step.sql).c_str());
    return parts_of(fresh);
}

struct stream_row {
    explicit stream_row(const statement& from) : id(from.integer(0)) {
        info.stream = from.bytes(1);
        info.bounds.epoch = from.bytes(2);
        info.bounds.head = from.integer(3);
        info.bounds.horizon = from.integer(4);
    }

    std::int64_t id;
    stream_info info;
};

class verification {
public:
    verification(connection& db, const verify_options& options)
        : db_(db), options_(options), report_(options.faults_max) {
        // SQLite's own checks may take long.
        constexpr int steps = 100'000;
        sqlite3_progress_handler(db_.raw(), steps, &verification::on_steps, this);
    }

    verification(const verification&) = delete;
    verification& operator=(const verification&) = delete;

    ~verification() { sqlite3_progress_handler(db_.raw(), 0, nullptr, nullptr); }

    verify_report run() {
        look("the tables", [this] { check_schema(); });
        look("the file", [this] { check_file(); });
        look("the list of streams", [this] { check_streams(); });
        look("the consumers", [this] { check_consumers(); });
        look("the idempotency keys", [this] { check_idempotency_keys(); });
        look("the journal and the deleted streams", [this] { check_added_tables(); });
        return std::move(report_);
    }

private:
    static int on_steps(void* self) {
        auto& own = *static_cast<verification*>(self);
        own.is_stopped_ = own.options_.watch && !own.options_.watch(own.progress_);
        return own.is_stopped_ ? 1 : 0;
    }

    /// What cannot be read is a fault of the store, and no reason to look no further.
    template <class Look>
    void look(const std::string& at, const Look& how) {
        try {
            how();
        } catch (const storage_fault& fault) {
            if (is_stopped_) throw error(errc::closed, "stopped");
            if (fault.which() == errc::busy) throw;
            report_.add_fault(at + " cannot be read: " + fault.detail());
        }
    }

    void check_schema() {
        report_.schema_version =
            db_.integer_of("SELECT value FROM streamld_meta WHERE key = 'schema_version'");
        const int newest = migrations().back().version;
        if (report_.schema_version > newest) {
            throw error(
                errc::foreign,
                "the store has schema version " + std::to_string(report_.schema_version) +
                    ", but this version of streamld supports at most " + std::to_string(newest) +
                    "; use a newer streamld"
            );
        }
        const std::int64_t newest_addition = db_.integer_of(
            "SELECT max(CAST(value AS INTEGER)) FROM streamld_meta WHERE key = 'additions'"
        );
        // A newer program may have done away with a part that this one knows.
        if (!additions().empty() && newest_addition > additions().back().version) return;
        const schema_parts found = parts_of(db_);
        for (const auto& [part, sql] : expected_parts(newest_addition)) {
            const auto here = found.find(part);
            // Tables and indexes may be written in other words; what others run by them may not.
            const bool is_run = part.starts_with("trigger") || part.starts_with("view");
            if (here == found.end() && part.starts_with("table")) {
                report_.add_fault("the " + part + " is missing");
            } else if (here == found.end()) {
                report_.add_fault("the " + part + " is missing; opening the store adds it");
            } else if (is_run && here->second != sql) {
                report_.add_fault("the " + part + " differs from streamld's definition");
            }
        }
    }

    void check_file() {
        const std::string limit = std::to_string(options_.faults_max);
        statement check(
            db_,
            (options_.is_quick ? "PRAGMA quick_check(" : "PRAGMA integrity_check(") + limit + ")"
        );
        while (check.step())
            if (check.bytes(0) != "ok")
                report_.add_fault("SQLite reports: " + std::string(check.bytes(0)));
    }

    void check_streams() {
        progress_.total = static_cast<std::uint64_t>(
            db_.integer_of("SELECT coalesce(sum(head - horizon), 0) FROM streamld_stream")
        );
        statement streams(
            db_, "SELECT id, name, epoch, head, horizon FROM streamld_stream ORDER BY id"
        );
        std::int64_t last_id = std::numeric_limits<std::int64_t>::min(); // Of the streams so far.
        while (streams.step()) {
            const stream_row stream(streams);
            refuse_strays(last_id, packed_id(stream.id, 0));
            last_id = packed_id(stream.id, stream_offset_max);
            look("stream '" + stream.info.stream + "'", [&] { check_stream(stream); });
        }
        refuse_strays(last_id, std::numeric_limits<std::int64_t>::max());
    }

    void check_stream(const stream_row& stream) {
        const stream_bounds& bounds = stream.info.bounds;
        const std::int64_t found = count_events(stream);
        const std::int64_t expected = bounds.head - bounds.horizon;
        if (report_.check_stream(stream.info, found))
            report_.add_missing(stream.info.stream, expected - found, first_missing(stream));
        if (has_events(packed_id(stream.id, bounds.head), packed_id(stream.id, stream_offset_max)))
            report_.add_behind_head(stream.info.stream);
        progress_.done += static_cast<std::uint64_t>(expected);
        store::report(options_.watch, progress_);
    }

    std::int64_t count_events(const stream_row& stream) {
        statement query(db_, "SELECT count(*) FROM streamld_event WHERE id > ?1 AND id <= ?2");
        query.bind(1, packed_id(stream.id, stream.info.bounds.horizon))
            .bind(2, packed_id(stream.id, stream.info.bounds.head));
        query.step();
        return query.integer(0);
    }

    offset_t first_missing(const stream_row& stream) {
        statement query(
            db_, "SELECT id FROM streamld_event WHERE id > ?1 AND id <= ?2 ORDER BY id"
        );
        query.bind(1, packed_id(stream.id, stream.info.bounds.horizon))
            .bind(2, packed_id(stream.id, stream.info.bounds.head));
        offset_t next = stream.info.bounds.horizon + 1;
        while (query.step() && offset_of(query.integer(0)) == next)
            ++next;
        return next;
    }

    bool has_events(std::int64_t after, std::int64_t through) {
        statement query(db_, "SELECT 1 FROM streamld_event WHERE id > ?1 AND id <= ?2 LIMIT 1");
        query.bind(1, after).bind(2, through);
        return query.step();
    }

    /// A condition for SQL: this is not the id of a deleted stream whose rows are still to go.
    std::string is_not_deleted(const std::string& id) {
        if (!has_added_tables(db_)) return "TRUE";
        return id + " NOT IN (SELECT id FROM streamld_spare_id WHERE is_swept = 0)";
    }

    void refuse_strays(std::int64_t after, std::int64_t through) {
        if (!has_events(after, through)) return;
        statement query(
            db_,
            "SELECT 1 FROM streamld_event WHERE id > ?1 AND id <= ?2 AND " +
                is_not_deleted("id >> 40")
        );
        if (query.bind(1, after).bind(2, through).step())
            report_.add_fault("there are events that belong to no stream");
    }

    void check_added_tables() {
        if (!has_added_tables(db_)) return;
        check_journal();
        blame(
            queries::streams_below_deletion, "it reuses sequence numbers from before it was deleted"
        );
        blame(queries::streams_with_spare_id, "it has the ID of a deleted stream");
    }

    void check_journal() {
        // By the stream's id; -1 behind a hole or a repeat.
        std::map<std::int64_t, offset_t> reached;
        statement rows(db_, queries::journal_of_kept_events);
        while (rows.step()) {
            offset_t& last = reached.try_emplace(rows.integer(0), rows.integer(3)).first->second;
            last = last == rows.integer(1) ? rows.integer(2) : -1;
        }
        statement streams(db_, queries::streams_with_events);
        while (streams.step()) {
            if (reached[streams.integer(1)] == streams.integer(2)) continue;
            report_.add_fault(
                "stream '" + std::string(streams.bytes(0)) +
                "': the journal does not list each of its events exactly once"
            );
        }
    }

    void blame(const char* streams, const char* fault) {
        statement query(db_, streams);
        while (query.step())
            report_.add_fault("stream '" + std::string(query.bytes(0)) + "': " + fault);
    }

    void check_consumers() {
        report_.consumers = count_rows("streamld_consumer");
        statement query(
            db_,
            "SELECT c.name, c.saved, s.name FROM streamld_consumer AS c "
            "JOIN streamld_stream AS s ON s.id = c.stream "
            "WHERE c.saved NOT BETWEEN 0 AND s.head"
        );
        while (query.step()) {
            consumer_offset consumer;
            consumer.consumer = query.bytes(0);
            consumer.offset = query.integer(1);
            report_.add_wrong_offset(std::string(query.bytes(2)), consumer);
        }
    }

    void check_idempotency_keys() {
        report_.idempotency_keys = count_rows("streamld_idempotency");
        const std::int64_t wrong = db_.integer_of(
            "SELECT count(*) FROM streamld_idempotency AS t "
            "LEFT JOIN streamld_stream AS s ON s.id = t.stream "
            "WHERE (s.id IS NULL OR t.first < 1 OR t.last < t.first OR t.last > s.head "
            "OR length(t.fingerprint) NOT IN (0, 32)) AND " +
            is_not_deleted("t.stream")
        );
        if (wrong > 0) report_.add_wrong_idempotency_keys(wrong);
    }

    std::uint64_t count_rows(const std::string& table) {
        return static_cast<std::uint64_t>(
            db_.integer_of("SELECT count(*) FROM " + table + " WHERE " + is_not_deleted("stream"))
        );
    }

    connection& db_;
    const verify_options& options_;
    verify_report report_;
    job_progress progress_;
    bool is_stopped_ = false;
};

} // namespace

verify_report verify_store(const std::string& path, const verify_options& options) {
    const auto db = open_store_to_read(path);
    try {
        const held_snapshot snapshot(*db);
        verification all(*db, options);
        return all.run();
    } catch (const storage_fault& fault) {
        throw fault_at(path, fault);
    }
}

} // namespace streamld::store::sqlite
