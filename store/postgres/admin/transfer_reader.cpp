#include "store/postgres/admin/transfer_reader.hpp"

#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <array>

namespace streamld::store::postgres {

namespace {

constexpr int rows_per_fetch = 500;
constexpr const char* snapshot_mode = "ISOLATION LEVEL REPEATABLE READ READ ONLY";

struct table_definition {
    std::string_view name;
    std::string_view required_column; // Empty for the fallback.
    std::string_view select;
};

// Each table uses its first definition whose column exists. The first one is for format 2, and the
// others are for the states of format 1.
constexpr auto table_definitions = std::to_array<table_definition>({
    {"heads", "stream_head.floor", "* FROM streamld.stream_head"},
    {"heads",
     "stream_head.is_closed",
     "*, NULL AS close_reason, horizon AS floor, "
     "0 AS purged_through, NULL::boolean AS has_trimmed_snapshot FROM "
     "streamld.stream_head"},
    {"heads",
     "",
     "*, NULL AS close_reason, horizon AS floor, "
     "0 AS purged_through, NULL::boolean AS has_trimmed_snapshot, false AS "
     "is_closed FROM streamld.stream_head"},
    {"events", "event.attributes", "* FROM streamld.event"},
    {"events",
     "event.millisecond",
     "*, is_checked AS is_validated, '' AS attributes, false AS has_json_wrapper FROM "
     "streamld.event"},
    {"events",
     "",
     "*, is_checked AS is_validated, '' AS attributes, false AS has_json_wrapper, 0 AS millisecond "
     "FROM streamld.event"},
    {"deleted", "deleted_stream.name", "* FROM streamld.deleted_stream"},
    {"deleted", "", "'' AS name, 0 AS head, 0 AS stream_id WHERE false"},
    {"journal_head", "journal_head.head", "max(head) AS head FROM streamld.journal_head"},
    {"journal_head", "", "0 AS head"},
    {"queued",
     "journal_queue.stream_ids",
     "serial, generate_subscripts(stream_ids, 1) AS n, unnest(stream_ids) AS stream_id, "
     "unnest(afters) AS after, unnest(throughs) AS through, kind FROM streamld.journal_queue"},
    {"queued", "journal_queue.stream_id", "*, 1 AS n FROM streamld.journal_queue"},
    {"queued", "", "WHERE false"},
    {"entries",
     "journal.position",
     "abs(position) AS position, abs(stream_id) AS stream_id, after, through, kind "
     "FROM streamld.journal UNION ALL SELECT head + "
     "row_number() OVER (ORDER BY serial, n), stream_id, after, through, kind FROM queued, "
     "journal_head"},
    {"entries",
     "",
     "0 AS position, 0 AS stream_id, 0 AS after, 0 AS through, 0 AS kind WHERE false"},
    {"attributes", "attribute.name", "* FROM streamld.attribute"},
    {"attributes", "", "0 AS stream_id, '' AS name, '' AS value WHERE false"},
    {"expiries", "stream_head.floor", "* FROM streamld.key_expiry"},
    {"expiries",
     "",
     "0 AS stream_id, '' AS key, 0 AS sequence, 0 AS expires_at, '' AS owner WHERE false"},
    {"pattern_consumers", "stream_head.floor", "* FROM streamld.pattern_consumer"},
    {"pattern_consumers", "", "'' AS pattern, '' AS name, '' AS position WHERE false"},
    {"rules",
     "retention_rule.keep_latest",
     "name, is_prefix, count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest, "
     "keep_from_snapshot, tombstone_age, close_after FROM streamld.retention_rule"},
    {"rules",
     "retention_rule.name",
     "name, is_prefix, count, age, bytes, expire_after, expire_at, guard_consumers, false, false, "
     "NULL, NULL FROM streamld.retention_rule"},
    {"rules", "", "'' AS name, false AS is_prefix WHERE false"},
    {"schemas",
     "schema_rule.name",
     "name, is_prefix, schema, is_enforced FROM streamld.schema_rule"},
    {"schemas", "", "'' AS name, false AS is_prefix WHERE false"},
    {"filtered_captures", "capture_condition.stream", "stream FROM streamld.capture_condition"},
    {"filtered_captures", "", "'' AS stream WHERE false"},
});

// The captures of version 0.1.0 do not let a gateway's role read their conditions.
constexpr const char* list_store_columns = R"(
SELECT (SELECT value FROM streamld.meta WHERE key = 'schema_version'),
    string_agg(' ' || c.relname || '.' || a.attname || ' ', '')
FROM pg_class AS c
JOIN pg_attribute AS a ON a.attrelid = c.oid
WHERE c.relnamespace = to_regnamespace('streamld') AND c.relkind = 'r'
    AND (c.relname <> 'capture_condition' OR has_table_privilege(c.oid, 'SELECT')))";

// True if the event e, which is above the floor of its stream h, is kept or untrimmed.
constexpr const char* is_visible_event = R"(
(e.sequence > h.horizon OR (e.key IS NOT NULL
    AND (e.sequence > h.purged_through OR e.content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json')
    AND (SELECT n.sequence <= h.horizon
        FROM streamld.event AS n
        WHERE n.stream_id = e.stream_id AND (n.key, n.sequence) > (e.key, e.sequence) AND n.key <= e.key
        ORDER BY n.key, n.sequence
        LIMIT 1) IS NOT TRUE)))";

// The epoch is computed as in read/read_journal.sql, which does not work on format 1.
constexpr const char* select_journal_state = R"(
SELECT
    left(encode(sha256(convert_to(min(value COLLATE "C") || ' ' || max(value COLLATE "C"), 'UTF8')), 'hex'), 16),
    (SELECT head FROM journal_head),
    (SELECT count(*) FROM queued),
    (SELECT value FROM streamld.meta WHERE key = 'journal_origins')
FROM streamld.meta
WHERE key IN ('journal_epoch', 'epochs_renewed'))";

/// An empty list of columns selects format 2 without captures.
std::string with_tables(std::string_view columns) {
    std::string sql = "WITH ";
    std::string_view previous;
    for (const auto& [name, column, select] : table_definitions) {
        const bool fits = (columns.empty() && !column.starts_with("capture")) || column.empty() ||
                          columns.find(' ' + std::string(column) + ' ') != std::string_view::npos;
        if (!fits || std::exchange(previous, name) == name) continue;
        sql.append(name).append(" AS NOT MATERIALIZED (SELECT ").append(select).append("),");
    }
    sql.back() = ' ';
    return sql;
}

constexpr const char* select_exported_deletions = R"(
SELECT d.name, d.head, j.position, i.id IS NOT NULL
FROM deleted AS d
LEFT JOIN entries AS j ON j.stream_id = d.stream_id AND j.kind = 2
LEFT JOIN streamld.stream_identity AS i ON i.name = d.name
WHERE $1 = '' OR starts_with(d.name, $1)
ORDER BY d.name)";

constexpr const char* select_safeguards = R"(
SELECT key
FROM (
    SELECT key FROM streamld.meta WHERE key ~ '^(protected_stream|filtered_capture):'
    UNION ALL
    SELECT 'filtered_capture:' || stream FROM filtered_captures
) AS safeguards
WHERE starts_with(key, $1))";

std::string select_exported(export_table table) {
    switch (table) {
    case export_table::streams:
        return std::string(R"(
SELECT i.name, true, i.epoch, h.head, h.horizon, h.is_closed, nullif(h.floor, h.horizon), h.purged_through,
    coalesce(h.has_trimmed_snapshot, h.horizon > coalesce((SELECT head FROM deleted WHERE name = i.name), 0)),
    h.close_reason IS NOT NULL, i.created_at, h.last_event_at,
    CASE WHEN h.floor < h.horizon THEN (
        SELECT count(*)
        FROM events AS e
        WHERE e.stream_id = i.id AND e.sequence > h.floor AND e.sequence <= h.horizon AND)") +
               is_visible_event + R"()
    END
FROM streamld.stream_identity AS i
JOIN heads AS h ON h.stream_id = i.id
WHERE $1 = '' OR starts_with(i.name, $1)
ORDER BY i.name)";
    case export_table::journal:
        return R"(
SELECT i.name, j.kind, j.position, j.after, j.through
FROM streamld.stream_identity AS i
JOIN entries AS j ON j.stream_id = i.id
WHERE $1 = '' OR starts_with(i.name, $1)
ORDER BY i.name, j.kind DESC, j.position)";
    case export_table::consumers:
        return R"(
SELECT i.name, c.name, c.saved
FROM streamld.stream_identity AS i
JOIN streamld.consumer AS c ON c.stream_id = i.id
WHERE $1 = '' OR starts_with(i.name, $1)
ORDER BY 1, 2)";
    case export_table::idempotency_keys:
        return R"(
SELECT i.name, t.token, t.fingerprint, t.first, t.last, t.created_at
FROM streamld.stream_identity AS i
JOIN streamld.idempotency AS t ON t.stream_id = i.id
WHERE $1 = '' OR starts_with(i.name, $1)
ORDER BY 1, 2)";
    case export_table::attributes:
        return R"(
SELECT i.name, a.name, a.value
FROM streamld.stream_identity AS i
JOIN attributes AS a ON a.stream_id = i.id
WHERE ($1 = '' OR starts_with(i.name, $1)) AND a.name NOT IN ('streamld.mirrored', 'streamld.previous_epoch')
ORDER BY 1, 2)";
    case export_table::expiries:
        return R"(
SELECT i.name, x.key, x.sequence, x.expires_at, coalesce(substr(x.owner, nullif(strpos(x.owner, ' '), 0) + 1), '')
FROM streamld.stream_identity AS i
JOIN expiries AS x ON x.stream_id = i.id
JOIN heads AS h ON h.stream_id = i.id AND NOT h.is_closed
WHERE $1 = '' OR starts_with(i.name, $1)
ORDER BY 1, 2)";
    case export_table::pattern_consumers:
        return "SELECT * FROM pattern_consumers WHERE starts_with(pattern, $1) ORDER BY 1, 2";
    case export_table::deletions:
        return select_exported_deletions;
    case export_table::rules:
        return "SELECT * FROM rules WHERE starts_with(name, $1) ORDER BY is_prefix, name";
    case export_table::safeguards:
        return select_safeguards;
    case export_table::schemas:
        break;
    }
    return "SELECT * FROM schemas WHERE starts_with(name, $1) ORDER BY name, is_prefix";
}

constexpr const char* select_event_columns = R"(
SELECT h.name, e.sequence, e.created_at * 1000 + coalesce(e.millisecond, 0), e.is_snapshot, e.is_validated,
    e.content_type, e.key, e.attributes, e.has_json_wrapper, )";

// Here and below, the nested loops preserve the order. An outer ORDER BY would sort the payloads.
constexpr const char* from_event_ranges = R"(
FROM unnest($1::text[], $2::bigint[], $3::bigint[]) AS r (stream, after, through)
CROSS JOIN LATERAL (SELECT * FROM streamld.stream WHERE name = r.stream LIMIT 1) AS h
CROSS JOIN LATERAL (
    SELECT *
    FROM events
    WHERE stream_id = h.id AND sequence > greatest(r.after, h.horizon) AND sequence <= r.through
    ORDER BY sequence
    OFFSET 0
) AS e)";

// The FULL JOIN makes an export of all streams use a hash join, instead of one lookup per stream.
std::string from_events_with_prefix() {
    return std::string(R"(
FROM (
    SELECT i.id, i.name, h.head, h.horizon, h.floor, h.purged_through
    FROM streamld.stream_identity AS i
    FULL JOIN heads AS h ON h.stream_id = i.id
    WHERE $1 = '' OR starts_with(i.name, $1)
    ORDER BY i.name
    OFFSET 0
) AS h
CROSS JOIN LATERAL (
    SELECT *
    FROM events AS e
    WHERE e.stream_id = h.id AND e.sequence > h.floor AND e.sequence <= h.head AND)") +
           is_visible_event + R"(
    ORDER BY e.sequence
    OFFSET 0
) AS e)";
}

/// The columns of select_event_columns, and the payload.
struct exported_event_row {
    std::string_view stream;
    offset_t offset = 0;
    std::int64_t created_at_ms = 0;
    bool is_snapshot = false;
    bool is_validated = false;
    std::string_view content_type;
    std::string_view key;
    std::string_view attributes;
    bool has_json_wrapper = false;
    std::optional<std::string_view> payload; // If NULL, the cursor of large payloads has it.
};

class event_rows final : public event_cursor {
public:
    event_rows(cursor rows, cursor large_payloads)
        : rows_(std::move(rows)), large_payloads_(std::move(large_payloads)) {}

    std::optional<named_event> next() override {
        const auto row = rows_.next_row<exported_event_row>();
        if (!row) return std::nullopt;
        transfer_event event;
        event.offset = row->offset;
        event.created_at = row->created_at_ms / 1000;
        event.millisecond = static_cast<std::int16_t>(row->created_at_ms % 1000);
        event.is_snapshot = row->is_snapshot;
        event.is_checked = row->is_validated;
        if (!row->content_type.empty()) event.content_type = row->content_type;
        event.key = row->key;
        event.payload =
            row->payload ? *row->payload : large_payloads_.next_row<std::string_view>().value();
        if (!row->attributes.empty()) {
            wrapped_content wrapped =
                wrap({event.content_type, event.payload, row->attributes}, row->has_json_wrapper);
            event.content_type = wrapped.content_type;
            event.payload = std::move(wrapped.payload);
        }
        return named_event{row->stream, std::move(event)};
    }

private:
    cursor rows_;
    cursor large_payloads_;
};

/// Whole tables are joined by hash, whatever the statistics say. Events are read through indexes.
query set_planner(bool uses_indexes) {
    constexpr const char* sql = R"(
SELECT set_config('enable_nestloop', $1::text, true), set_config('enable_sort', (NOT $1)::text, true),
    set_config('cursor_tuple_fraction', '1', true), set_config('jit', 'off', true), set_config('work_mem', '32MB', true))";
    return query(sql, uses_indexes);
}

} // namespace

transfer_reader::transfer_reader(blocking_connection& db) : db_(db), tables_(with_tables({})) {}

void transfer_reader::begin_snapshot(const std::string& url) {
    db_.begin(snapshot_mode);
    const auto [format, columns] = db_.ask(list_store_columns).one<std::string, std::string>();
    tables_ = with_tables(columns);
    if (db_.ask(tables_ + "SELECT 1 FROM queued LIMIT 1").rows() == 0) return;
    try {
        counts_queue_ =
            assign_queued_positions(url, format == "1" ? "gateway_place" : "assign_positions");
    } catch (const error&) {
        // The role may be read-only. The export still has the order, and all issued positions.
        counts_queue_ = false;
    }
}

// The export numbers queued entries in the order of the queue. A second connection assigns exactly
// these positions in the same snapshot, so that a later export continues this one.
bool transfer_reader::assign_queued_positions(const std::string& url, const std::string& function) {
    blocking_connection writer(url, std::chrono::seconds(60));
    // The lock must precede the snapshot, so it is taken for the session in an earlier transaction.
    // Chaining the two keeps a connection pooler from giving the session to another client.
    writer.ask({
        query("BEGIN ISOLATION LEVEL REPEATABLE READ"),
        query("SELECT pg_advisory_lock(1400130628, -3)"),
        query("COMMIT AND CHAIN"),
        query("SET LOCAL idle_in_transaction_session_timeout = '10s'"),
    });
    db_.ask("ROLLBACK");
    db_.begin(snapshot_mode);
    const std::string snapshot = db_.ask("SELECT pg_export_snapshot()").one<std::string>();
    const auto results = writer.ask({
        query("SET TRANSACTION SNAPSHOT '" + snapshot + "'"),
        query("SELECT pg_advisory_xact_lock(1400130628, -3), pg_advisory_unlock(1400130628, -3)"),
        query("SELECT streamld." + function + "(2147483647, true)"),
        query("COMMIT"),
    });
    return results[2].one<std::int64_t>() >= 0;
}

cursor transfer_reader::open_cursor(
    const std::string& select, const std::string& prefix, int fetched_rows
) {
    if (!is_plain_utf8(prefix)) return cursor(); // The server would reject it.
    const std::string name = "export_" + std::to_string(++cursors_);
    db_.ask("DECLARE " + name + " NO SCROLL CURSOR FOR " + tables_ + select, prefix);
    return {db_, "FETCH " + std::to_string(fetched_rows) + " FROM " + name};
}

std::unique_ptr<row_cursor> transfer_reader::scan(export_table table, const std::string& prefix) {
    db_.ask(set_planner(false));
    return std::make_unique<cursor>(open_cursor(select_exported(table), prefix, rows_per_fetch));
}

// FETCH has no limit in bytes, so a second cursor returns the large payloads one at a time.
std::unique_ptr<event_cursor> transfer_reader::scan_events(const std::string& prefix) {
    const std::string is_large = "octet_length(e.payload) > 32768";
    const std::string payload = "CASE WHEN NOT " + is_large + " THEN e.payload END";
    const std::string from = from_events_with_prefix();
    db_.ask(set_planner(true));
    return std::make_unique<event_rows>(
        open_cursor(select_event_columns + payload + from, prefix, rows_per_fetch),
        open_cursor("SELECT e.payload" + from + " WHERE " + is_large, prefix, 1)
    );
}

std::unique_ptr<event_cursor> transfer_reader::events(const std::vector<event_range>& ranges) {
    column_arrays<std::string_view, offset_t, offset_t> arrays;
    for (const event_range& range : ranges)
        arrays.add_row(range.stream, range.after, range.through);
    const std::string select = tables_ + select_event_columns + "e.payload" + from_event_ranges;
    auto results = db_.ask({set_planner(true), query(select, arrays)});
    return std::make_unique<event_rows>(cursor(std::move(results.back())), cursor());
}

journal_page transfer_reader::journal() {
    const auto [epoch, head, queued, origins] =
        db_.ask(tables_ + select_journal_state)
            .one<std::string, std::int64_t, std::int64_t, std::string>();
    return {.epoch = epoch, .head = head + (counts_queue_ ? queued : 0), .origins = origins};
}

} // namespace streamld::store::postgres
