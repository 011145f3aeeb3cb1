#include "store/postgres/admin/verify.hpp"

#include "store/postgres/admin/verify_journal.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/postgres/sql_files.hpp"

#include <charconv>
#include <set>
#include <string_view>

namespace streamld::store::postgres {

namespace {

constexpr const char* schema_parts = R"(
SELECT CASE c.relkind WHEN 'r' THEN 'table ' WHEN 'v' THEN 'view ' ELSE 'index ' END || c.relname
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE n.nspname = 'streamld' AND c.relkind IN ('r', 'v', 'i')
UNION ALL
SELECT 'function ' || p.proname
FROM pg_proc AS p
JOIN pg_namespace AS n ON n.oid = p.pronamespace
WHERE n.nspname = 'streamld'
UNION ALL
SELECT 'trigger ' || t.tgname
FROM pg_trigger AS t
JOIN pg_class AS c ON c.oid = t.tgrelid
WHERE c.relnamespace = to_regnamespace('streamld') AND t.tgenabled <> 'D')";

// The next streams, each with the number of its readable events, and whether it has others after
// the head. A page ends after a million events, so that the progress is reported. The view is the
// same in both formats.
constexpr const char* next_streams = R"(
SELECT name, epoch, head, horizon,
    (SELECT count(*) FROM streamld.event WHERE stream_id = s.id AND sequence > s.horizon AND sequence <= s.head),
    (SELECT 1 FROM streamld.event WHERE stream_id = s.id AND sequence > s.head LIMIT 1) IS NOT NULL
FROM (
    SELECT *, sum(head - horizon) OVER (ORDER BY name) - (head - horizon) AS earlier_events
    FROM (SELECT id, name, epoch, head, horizon FROM streamld.stream WHERE name > $1 ORDER BY name LIMIT 1000) AS page
) AS s
WHERE earlier_events < 1000000
ORDER BY name)";

// The sweeper never revisits the range that it has compacted. An event that it missed there would
// become visible again when its key's tombstone is purged.
constexpr const char* wrongly_compacted = R"(
SELECT i.name
FROM streamld.stream_identity AS i
JOIN streamld.stream_head AS h ON h.stream_id = i.id
JOIN streamld.sweep_progress AS p ON p.stream_id = i.id
WHERE p.deleted_through > h.floor OR greatest(p.compacted_through, h.purged_through) > h.horizon OR (
    SELECT count(*) > count(DISTINCT key)
    FROM streamld.event
    WHERE stream_id = i.id AND sequence > h.floor AND sequence <= p.compacted_through)
ORDER BY i.name)";

constexpr const char* broken_indexes = R"(
SELECT c.relname::text
FROM pg_index AS i
JOIN pg_class AS c ON c.oid = i.indexrelid
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE n.nspname = 'streamld' AND NOT i.indisvalid)";

constexpr const char* total_events = R"(
SELECT coalesce(sum(head - horizon), 0)::bigint
FROM streamld.stream)";

constexpr const char* first_missing = R"(
SELECT min(before.sequence) + 1
FROM streamld.stream AS s
CROSS JOIN LATERAL (
    SELECT s.horizon AS sequence
    UNION ALL
    SELECT sequence FROM streamld.event WHERE stream_id = s.id AND sequence > s.horizon AND sequence < s.head
) AS before
WHERE s.name = $1
    AND NOT EXISTS (
        SELECT 1 FROM streamld.event AS e WHERE e.stream_id = s.id AND e.sequence = before.sequence + 1))";

constexpr const char* wrong_heads = R"(
SELECT count(*)
FROM (
    SELECT i.id
    FROM streamld.stream_identity AS i
    FULL JOIN streamld.stream_head AS h ON h.stream_id = i.id
    GROUP BY i.id
    HAVING i.id IS NULL OR count(h.stream_id) <> 1
) AS wrong)";

constexpr const char* stray_events = R"(
SELECT count(*)
FROM streamld.event AS t
WHERE NOT EXISTS (SELECT 1 FROM streamld.stream_identity AS i WHERE i.id = t.stream_id))";

// Behind a statement over `t`: the rows of a deleted stream are no fault while they wait to be
// swept.
constexpr const char* and_not_leftover = R"(
    AND NOT EXISTS (SELECT 1 FROM streamld.leftover AS l WHERE l.stream_id = t.stream_id))";

constexpr const char* wrong_offsets = R"(
SELECT s.name, c.name, c.saved
FROM streamld.consumer AS c
JOIN streamld.stream AS s ON s.id = c.stream_id
WHERE c.saved NOT BETWEEN 0 AND s.head)";

constexpr const char* wrong_idempotency = R"(
SELECT count(*)
FROM streamld.idempotency AS t
LEFT JOIN streamld.stream AS s ON s.id = t.stream_id
WHERE (s.id IS NULL OR t.first < 1 OR t.last < t.first OR t.last > s.head OR octet_length(t.fingerprint) NOT IN (0, 32)))";

/// "view stream" and so on, for each line of the schema that creates a part of it.
std::set<std::string> created_parts(std::string_view sql) {
    std::set<std::string> parts;
    for (const std::string_view kind : {"TABLE", "VIEW", "INDEX", "FUNCTION", "TRIGGER"}) {
        const std::string begin =
            (kind == "FUNCTION" ? "\nCREATE OR REPLACE " : "\nCREATE ") + std::string(kind) + " ";
        for (auto at = sql.find(begin); at != std::string_view::npos;
             at = sql.find(begin, at + 1)) {
            std::string_view name = sql.substr(at + begin.size());
            name = name.substr(0, name.find_first_of(" (\n"));
            if (name.starts_with("streamld.")) name.remove_prefix(9);
            std::string part;
            for (const char c : kind)
                part += static_cast<char>(c - 'A' + 'a');
            parts.insert(part + " " + std::string(name));
        }
    }
    return parts;
}

/// The parts of format 1 that hold its data. The migration replaces its functions.
std::set<std::string> parts_of_format_1(bool has_journal) {
    std::set<std::string> parts{
        "view stream", "view events", "index event_key", "index event_snapshot"};
    for (const std::string table :
         {"stream_identity", "stream_head", "event", "consumer", "idempotency"})
        parts.insert("table " + table);
    if (!has_journal) return parts;
    for (const std::string table : {"retention_rule", "deleted_stream", "attribute", "leftover"})
        parts.insert("table " + table);
    parts.insert(
        {"table journal", "table journal_queue", "table journal_head", "trigger queue_entries"}
    );
    return parts;
}

struct counted_stream {
    std::string name;
    std::string epoch;
    offset_t head = 0;
    offset_t horizon = 0;
    std::int64_t events = 0;
    bool exceeds_head = false;
};

class verification {
public:
    verification(const std::string& url, const verify_options& options)
        : db_(url), options_(options), report_(options.faults_max) {
        db_.begin("ISOLATION LEVEL REPEATABLE READ READ ONLY");
        // The estimate of a page's subqueries is high enough to make the server compile each one.
        db_.ask("SET LOCAL jit = off");
    }

    verify_report run() {
        if (!check_schema()) return std::move(report_);
        check_heads();
        check_streams();
        check_belongings();
        if (report_.schema_version == current_format) check_compaction();
        if (has_journal_) verify_journal(db_, report_);
        return std::move(report_);
    }

private:
    /// False where too much is missing to look further.
    bool check_schema() {
        const auto parts = db_.ask(schema_parts).all<std::string>();
        const std::set<std::string> found(parts.begin(), parts.end());
        if (!found.contains("table meta"))
            throw error(
                errc::foreign,
                "the database is not a streamld store: the table streamld.meta does not exist"
            );
        if (!check_version()) return false;
        const bool is_current = report_.schema_version == current_format;
        has_journal_ =
            is_current ||
            db_.ask("SELECT 1 FROM streamld.meta WHERE key = 'journal_epoch'").rows() > 0;
        const auto expected =
            is_current ? created_parts(sql_file("schema.sql")) : parts_of_format_1(has_journal_);
        // Another revision can have other functions, and an update restores any that are missing.
        const bool knows_functions = read_revision(db_) == current_revision();
        bool has_tables = true;
        for (const std::string& part : expected) {
            if (found.contains(part) || (part.starts_with("function") && !knows_functions))
                continue;
            report_.add_fault("the " + part + " is missing in the schema streamld");
            if (part.starts_with("table") || part.starts_with("view")) has_tables = false;
        }
        for (const std::string& index : db_.ask(broken_indexes).all<std::string>())
            report_.add_fault(("the index " + index)
                                  .append(" is not valid; fix it with REINDEX INDEX streamld.")
                                  .append(index));
        return has_tables;
    }

    bool check_version() {
        constexpr const char* sql = "SELECT value FROM streamld.meta WHERE key = 'schema_version'";
        const std::string text = db_.ask(sql).first<std::string>().value_or("0");
        std::from_chars(text.data(), text.data() + text.size(), report_.schema_version);
        if (report_.schema_version >= 1 && report_.schema_version <= current_format) return true;
        report_.add_fault(
            "the schema has version " + text + ", but this version of streamld supports 1 to " +
            std::to_string(current_format)
        );
        return false;
    }

    void check_compaction() {
        for (const std::string& name : db_.ask(wrongly_compacted).all<std::string>())
            report_.add_fault(
                "the compacted range of stream \"" + name + "\" does not match its recorded bounds"
            );
    }

    void check_heads() {
        const std::int64_t wrong = db_.ask(wrong_heads).one<std::int64_t>();
        if (wrong > 0)
            report_.add_fault(std::to_string(wrong) + " streams have no head, or more than one");
        if (count_wrong(stray_events) > 0)
            report_.add_fault("there are events that belong to no stream");
    }

    void check_streams() {
        progress_.total = db_.ask(total_events).one<std::uint64_t>();
        for (std::string after;;) {
            const auto rows = db_.ask(next_streams, after).all<counted_stream>();
            if (rows.empty()) return;
            for (const counted_stream& row : rows)
                check_stream(row);
            after = rows.back().name;
        }
    }

    void check_stream(const counted_stream& row) {
        stream_info stream{row.name};
        stream.bounds.epoch = row.epoch;
        stream.bounds.head = row.head;
        stream.bounds.horizon = row.horizon;
        const std::int64_t expected = row.head - row.horizon;
        const std::int64_t found = row.events;
        if (report_.check_stream(stream, found))
            report_.add_missing(
                stream.stream,
                expected - found,
                db_.ask(first_missing, stream.stream).one<std::int64_t>()
            );
        if (row.exceeds_head) report_.add_behind_head(stream.stream);
        progress_.done += static_cast<std::uint64_t>(expected);
        store::report(options_.watch, progress_);
    }

    void check_belongings() {
        report_.consumers = count_rows("consumer");
        if (report_.schema_version == current_format)
            report_.consumers +=
                db_.ask("SELECT count(*) FROM streamld.pattern_consumer").one<std::uint64_t>();
        report_.idempotency_keys = count_rows("idempotency");
        for (const auto& [stream, consumer] :
             db_.ask(wrong_offsets).all<std::string, consumer_offset>())
            report_.add_wrong_offset(stream, consumer);
        const std::int64_t wrong = count_wrong(wrong_idempotency);
        if (wrong > 0) report_.add_wrong_idempotency_keys(wrong);
    }

    std::int64_t count_wrong(const std::string& sql) {
        return db_.ask(sql + (has_journal_ ? and_not_leftover : "")).one<std::int64_t>();
    }

    std::uint64_t count_rows(const std::string& table) {
        constexpr const char* of_streams =
            " WHERE stream_id IN (SELECT id FROM streamld.stream_identity)";
        return db_.ask("SELECT count(*) FROM streamld." + table + of_streams).one<std::uint64_t>();
    }

    blocking_connection db_;
    const verify_options& options_;
    verify_report report_;
    job_progress progress_;
    bool has_journal_ = false;
};

} // namespace

verify_report verify_store(const std::string& url, const verify_options& options) {
    verification all(url, options);
    return all.run();
}

} // namespace streamld::store::postgres
