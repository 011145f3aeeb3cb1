#include "store/sqlite/capture/state.hpp"

#include "store/sqlite/capture/row.hpp"
#include "store/sqlite/capture/script.hpp"

#include <boost/pfr/core.hpp>

#include <sqlite3.h>

namespace streamld::store::sqlite {

namespace {

// The version also follows the application's other tables, so that a repair waits for the end of a
// series of migrations.
constexpr const char* list_capture_status = R"(
    SELECT s.stream, s.table_name, r.columns,
        r.stream IS NULL OR r.root_page IS NOT NULL OR max(p.is_outdated) OVER (PARTITION BY s.stream),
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
std::string list_capture_records(capture_generation generation) {
    const std::string is_recreated = generation == capture_generation::current
                                         ? "s.is_recreated"
                                         : "s.definition <> r.definition";
    return R"(
        SELECT stream, coalesce(s.table_name, r.table_name), r.table_name, selection, key_columns, columns, hidden_columns,
            s.stream IS NOT NULL, iif(s.trigger_sql IS NOT NULL AND NOT )" +
           is_recreated + R"(, 'traced', ''), r.row_sql, s.trigger_sql
        FROM streamld_capture_record AS r
        LEFT JOIN streamld_capture_source AS s USING (stream)
        WHERE s.legacy_definition IS NULL)";
}

// The script that removes a capture creates no views.
constexpr const char* list_removed_records = R"(
    SELECT stream, table_name, table_name, selection, key_columns, columns, hidden_columns, 0, ''
    FROM streamld_capture_record
    WHERE stream NOT IN (SELECT stream FROM streamld_capture WHERE definition <> ''))";

// A legacy trigger names each member just before its column.
constexpr const char* list_legacy_records = R"sql(
    SELECT stream, s.table_name, c.table_name, c.selection, '', '', '', 1,
        CASE
            WHEN s.has_triggers AND s.definition = c.definition THEN 'traced'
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

bool has_schema_object(connection& db, std::string_view name) {
    return db.integer("SELECT 1 FROM sqlite_schema WHERE name = ?1", name).has_value();
}

std::vector<std::vector<std::string>> read_text_rows(connection& db, const std::string& sql) {
    std::vector<std::vector<std::string>> rows;
    for (statement row(db, sql); row.step();) {
        std::vector<std::string>& fields = rows.emplace_back();
        for (int column = 0; column < sqlite3_column_count(row.raw()); ++column)
            fields.emplace_back(row.bytes(column));
    }
    return rows;
}

/// Assigns the first columns to the members of a struct of strings.
template <class Row>
Row row_as(const std::vector<std::string>& columns) {
    Row row;
    boost::pfr::for_each_field(row, [&](std::string& member, std::size_t i) {
        member = columns.at(i);
    });
    return row;
}

/// `row` comes from list_capture_records(). Only a rebuild can replace the primary key.
void trace_record(connection& db, const std::vector<std::string>& row, capture_record& record) {
    record.present_names = trace_columns(row.at(9), row.at(10));
    const auto key =
        db.query("SELECT name FROM pragma_table_xinfo(?1) WHERE pk ORDER BY pk", record.table);
    for (std::size_t at = 0; at < record.key.size() && key->step(); ++at)
        record.present_names[record.key[at]] = key->get<std::string>();
}

} // namespace

// Tools that copy a schema often copy only the tables, and an earlier script replaces the views.
capture_generation read_capture_generation(connection& db) {
    if (!db.has_table("streamld_capture")) return capture_generation::none;
    const auto is_current = db.integer("SELECT instr(sql, 'is_recreated') FROM sqlite_schema WHERE "
                                       "name = 'streamld_capture_source'");
    if (is_current)
        return *is_current != 0 ? capture_generation::current : capture_generation::previous;
    return has_schema_object(db, "streamld_capture_state") ? capture_generation::legacy
                                                           : capture_generation::none;
}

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
    std::string stamp = db.first<std::string>(describe_streams).value_or("");
    if (db.has_table("streamld_capture_stale"))
        stamp += db.first<std::string>(describe_stale).value_or("");
    return stamp;
}

capture_list read_capture_status(connection& db) {
    const capture_generation generation = read_capture_generation(db);
    capture_list captures;
    if (generation == capture_generation::none) return captures;
    const char* sql =
        generation == capture_generation::legacy ? list_legacy_status : list_capture_status;
    for (const auto& row : read_text_rows(db, sql))
        captures.add_row(row_as<capture_status_row>(row), generation);
    return captures;
}

std::vector<capture_record> read_capture_records(connection& db) {
    const capture_generation generation = read_capture_generation(db);
    std::vector<capture_record> records;
    if (generation >= capture_generation::previous) {
        for (const auto& row : read_text_rows(db, list_capture_records(generation))) {
            capture_record& record =
                records.emplace_back(capture_record::from_row(row_as<capture_record_row>(row)));
            if (record.identity == column_identity::traced) trace_record(db, row, record);
            if (!record.is_active && has_removal_proof(db, record.stream))
                record.identity = column_identity::traced;
        }
    } else if (db.has_table("streamld_capture_record")) {
        for (const auto& row : read_text_rows(db, list_removed_records))
            records.push_back(capture_record::from_row(row_as<capture_record_row>(row)));
    }
    if (generation != capture_generation::none && has_schema_object(db, "streamld_capture_state"))
        for (const auto& row : read_text_rows(db, list_legacy_records))
            records.push_back(capture_record::from_row(row_as<capture_record_row>(row)));
    if (!db.has_table("streamld_capture_condition")) return records;
    constexpr const char* find_conditions =
        "SELECT conditions FROM streamld_capture_condition WHERE stream = ?1";
    for (capture_record& record : records)
        record.conditions =
            conditions_from_json(db.first<std::string>(find_conditions, record.stream).value_or("")
            );
    return records;
}

std::optional<std::string> find_owning_capture(connection& db, const std::string& stream) {
    constexpr const char* sql = R"(
        SELECT stream
        FROM streamld_capture
        WHERE iif(definition IS NULL, instr(?1, substr(stream, 1, instr(stream, '{') - 1)) = 1, stream = ?1))";
    if (!db.has_table("streamld_capture")) return std::nullopt;
    return db.first<std::string>(sql, stream);
}

void record_stream_problem(connection& db, const std::string& capture, const std::string& code) {
    if (db.has_table("streamld_capture_stale"))
        db.run("REPLACE INTO streamld_capture_stale VALUES (?1, ?2, 0)", capture, code);
}

} // namespace streamld::store::sqlite
