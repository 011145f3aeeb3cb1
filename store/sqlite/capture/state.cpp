#include "store/sqlite/capture/state.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite {

namespace {

// The version also follows the application's other tables, so that a repair waits for the end of a
// series of migrations.
constexpr const char* list_capture_status = R"(
    SELECT s.stream, s.table_name, r.columns,
        r.stream IS NULL OR max(p.is_outdated) OVER (PARTITION BY s.stream),
        printf('%d %d %d %d %d %d %d %s %s', r.generation, s.triggers, s.root_page, s.floor, s.is_closed, s.is_deleted,
            (SELECT sum(length(sql) + rootpage) FROM sqlite_master WHERE name NOT GLOB 'streamld_*'),
            s.definition, s.trigger_sql),
        p.problem, p.changes, p.last_key, (SELECT definition IS NULL FROM streamld_capture WHERE stream = s.stream)
    FROM streamld_capture_source AS s
    LEFT JOIN streamld_capture_record AS r ON r.stream = s.stream AND s.legacy_definition IS NULL
    LEFT JOIN streamld_capture_status AS p ON p.stream = s.stream
    ORDER BY s.stream, p.problem)";

constexpr const char* list_legacy_status = R"(
    SELECT stream, table_name, '', 1, '', replace(problem, 'table-altered', 'changes-missed'), changes, last_key, 0
    FROM streamld_capture_state
    LEFT JOIN streamld_capture_problems USING (stream)
    ORDER BY stream, problem)";

// The triggers follow a renamed column, so their text identifies the columns until a rebuild.
constexpr const char* list_capture_records = R"(
    SELECT stream, coalesce(s.table_name, r.table_name), r.table_name, selection, key_columns, columns, hidden_columns,
        s.stream IS NOT NULL,
        CASE
            WHEN instr(s.trigger_sql, r.row_sql) = 0 THEN 'changed'
            WHEN s.trigger_sql IS NOT NULL AND (s.root_page = r.root_page OR s.definition = r.definition) THEN 'same'
        END
    FROM streamld_capture_record AS r
    LEFT JOIN streamld_capture_source AS s USING (stream)
    WHERE s.legacy_definition IS NULL)";

// A legacy trigger names each member just before its column.
constexpr const char* list_legacy_records = R"sql(
    SELECT stream, s.table_name, c.table_name, c.selection, '', '', '', 1,
        CASE
            WHEN s.has_triggers AND s.definition = c.definition THEN 'same'
            WHEN EXISTS (
                SELECT 1
                FROM sqlite_master AS g, pragma_table_xinfo(g.tbl_name) AS x
                WHERE g.name = c.name || '_insert' AND instr(g.sql, printf('"%s":''', x.name))
                    AND NOT instr(g.sql, printf('"%s":'' || coalesce(CASE typeof(t."%w")', x.name, x.name)))
                THEN 'changed'
        END
    FROM streamld_capture AS c
    JOIN streamld_capture_state AS s USING (stream)
    WHERE c.definition <> '')sql";

constexpr const char* find_owning_template = R"(
    SELECT stream FROM streamld_capture WHERE definition IS NULL AND instr(?1, substr(stream, 1, instr(stream, '{') - 1)) = 1)";

/// Returns no rows without the view. Tools that copy a schema often copy only the tables.
std::vector<std::vector<std::string>>
read_capture_view(connection& db, std::string_view view, const char* sql) {
    std::vector<std::vector<std::string>> rows;
    if (!db.has_table("streamld_capture") ||
        !db.integer("SELECT 1 FROM sqlite_schema WHERE name = ?1", view))
        return rows;
    for (const auto row = db.query(sql); row->step();) {
        std::vector<std::string>& fields = rows.emplace_back();
        for (int column = 0; column < sqlite3_column_count(row->raw()); ++column)
            fields.emplace_back(row->bytes(column));
    }
    return rows;
}

} // namespace

std::string read_capture_stamp(connection& db) {
    constexpr const char* describe_streams = R"(
        SELECT printf('%d %s %s', schema_version,
            (SELECT group_concat(printf('%s %d %d', epoch, is_closed, coalesce(kept_after, horizon)))
             FROM streamld_stream
             WHERE name IN (SELECT stream FROM streamld_capture)),
            (SELECT count(*) FROM streamld_capture) || ' ' || (SELECT total(changes) FROM streamld_capture_failure))
        FROM pragma_schema_version)";
    constexpr const char* describe_stale =
        "SELECT group_concat(stream || problem || is_repairing) FROM streamld_capture_stale";
    if (!db.has_table("streamld_capture")) return {};
    std::string stamp = db.text(describe_streams).value_or("");
    if (db.has_table("streamld_capture_stale")) stamp += db.text(describe_stale).value_or("");
    return stamp;
}

capture_list read_capture_status(connection& db) {
    auto rows = read_capture_view(db, "streamld_capture_status", list_capture_status);
    if (rows.empty()) rows = read_capture_view(db, "streamld_capture_state", list_legacy_status);
    capture_list captures;
    for (const auto& row : rows)
        captures.add_row(row);
    return captures;
}

std::vector<capture_record> read_capture_records(connection& db) {
    std::vector<capture_record> records;
    for (const auto& row : read_capture_view(db, "streamld_capture_source", list_capture_records))
        records.push_back(capture_record::from_row(row));
    for (const auto& row : read_capture_view(db, "streamld_capture_state", list_legacy_records))
        records.push_back(capture_record::from_row(row));
    return records;
}

bool is_captured_stream(connection& db, const std::string& stream) {
    return db.has_table("streamld_capture") &&
           (db.integer("SELECT 1 FROM streamld_capture WHERE stream = ?1", stream) ||
            db.text(find_owning_template, stream));
}

void record_trimmed_rows(connection& db, const std::string& stream) {
    if (!db.has_table("streamld_capture_stale")) return;
    if (const auto capture = db.text(find_owning_template, stream))
        db.run("REPLACE INTO streamld_capture_stale VALUES (?1, 'rows-trimmed', 0)", *capture);
}

} // namespace streamld::store::sqlite
