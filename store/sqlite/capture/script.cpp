#include "store/sqlite/capture/script.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/sqlite/capture/conflicts.hpp"
#include "store/sqlite/capture/row.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

// Only a legacy capture has the table {name}_conflict.
constexpr std::string_view capture_removal_template = R"(UPDATE streamld_capture_record
SET table_name = coalesce((SELECT tbl_name FROM sqlite_master WHERE name = '{name}_insert'), table_name)
WHERE stream = {stream};
DROP TRIGGER IF EXISTS {name}_insert;
DROP TRIGGER IF EXISTS {name}_update;
DROP TRIGGER IF EXISTS {name}_update_key;
DROP TRIGGER IF EXISTS {name}_delete;
DROP TRIGGER IF EXISTS {name}_before_insert;
DROP TRIGGER IF EXISTS {name}_before_update;
DROP TABLE IF EXISTS {name}_replaced;
DROP TABLE IF EXISTS {name}_conflict;
DELETE FROM streamld_capture WHERE stream = {stream};
)";

constexpr std::string_view capture_clearing_template =
    "DELETE FROM streamld_capture_failure WHERE stream = {stream};\n";

// A noted row survives if the statement ignores or updates it, so only the newest notes are kept.
// A write cannot simply clear them, because it may be nested in a REPLACE that is still under way.
constexpr std::string_view capture_conflict_template = R"(
-- The keys of the rows that REPLACE may be about to delete.
CREATE TABLE {name}_replaced ({key_columns});

CREATE TRIGGER {name}_before_insert BEFORE INSERT ON {table}
BEGIN{note_for_insert}
    DELETE FROM {name}_replaced WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_replaced) - {notes_max};
END;

CREATE TRIGGER {name}_before_update BEFORE UPDATE{of_unique} ON {table}
BEGIN{note_for_update}
    DELETE FROM {name}_replaced WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_replaced) - {notes_max};
END;
)";

constexpr std::string_view capture_note_template = R"(
    INSERT INTO {name}_replaced
    SELECT {key_columns} FROM {table} AS t
    WHERE {conflict})";

constexpr std::string_view capture_replaced_template = R"(
    INSERT INTO {procedure}
    SELECT {template}{noted_stream}, {noted_key}, NULL
    FROM {name}_replaced AS c
    WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted});
    DELETE FROM {name}_replaced WHERE _rowid_ IN (
        SELECT _rowid_ FROM {name}_replaced AS c WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted}));)";

// These read the table instead of trusting OLD and NEW, because another trigger may have run first
// and changed the row again.
constexpr std::string_view capture_old_template = R"(
    INSERT INTO {procedure}
    VALUES (
        {template}iif(EXISTS (SELECT 1 FROM {table} AS t WHERE {is_old}), NULL, {old_stream}),
        {old_key}, NULL);)";

constexpr std::string_view capture_new_template = R"(
    INSERT INTO {procedure}
    VALUES ({template}{new_stream}, {new_key}, (
        SELECT {payload}
        FROM {table} AS t
        WHERE {is_new}));)";

constexpr std::string_view capture_first_template = R"(
    INSERT INTO {procedure}
    SELECT {template}{new_stream}, {new_key}, {payload}
    FROM {table} AS t
    WHERE {is_new} AND {new_stream} NOT IN (SELECT name FROM streamld_stream);)";

// An update compiles only the triggers whose columns it sets. The newer trigger fires first. Its
// condition matters after the removal script of a legacy capture, which does not drop it.
constexpr std::string_view capture_install_template = R"(
CREATE TEMP TABLE streamld_capture_guard (
    source CONSTRAINT "streamld: the stream already captures another table" CHECK (source = {table_name} COLLATE NOCASE),
    selection CONSTRAINT "streamld: the stream has other columns now, so print this script again with --columns"
        CHECK ({is_explicit} OR selection IN ('*', {selection})),
    other CONSTRAINT "streamld: the capture overlaps another one" CHECK (other IS NULL),
    taken CONSTRAINT "streamld: the prefix already has streams" CHECK (taken IS NULL)
);
INSERT INTO streamld_capture_guard
VALUES (
    (SELECT tbl_name FROM sqlite_master WHERE name = '{name}_insert'),
    (SELECT selection FROM streamld_capture_record WHERE stream = {stream}),
    (SELECT stream
     FROM streamld_capture
     WHERE stream <> {stream}
         AND (stream BETWEEN {range} OR definition IS NULL AND instr({low}, substr(stream, 1, instr(stream, char(123)) - 1)) = 1)),
    (SELECT name
     FROM streamld_stream
     WHERE {is_template} AND name BETWEEN {range}
         AND NOT EXISTS (SELECT 1 FROM streamld_capture WHERE stream = {stream} AND definition IS NULL)
         AND NOT EXISTS (SELECT 1 FROM streamld_retention WHERE prefix = {low} AND keep_latest)));
DROP TABLE streamld_capture_guard;

DELETE FROM streamld_capture_stale WHERE stream NOT IN (SELECT stream FROM streamld_capture);

REPLACE INTO streamld_capture_stale
SELECT stream, problem, 1 FROM streamld_capture_status WHERE stream = {stream} AND is_outdated AND problem <> 'table-altered'
UNION ALL
SELECT {stream}, 'loading', 1
WHERE NOT EXISTS (
    SELECT 1
    FROM streamld_capture
    JOIN streamld_capture_record USING (stream, selection)
    WHERE stream = {stream} AND selection = {selection} AND (columns <> {columns}) IS NOT 1);

{tenant_procedures}{removal}{conflict_objects}
CREATE TRIGGER {name}_insert AFTER INSERT ON {table}
BEGIN{publish_replaced}{publish_new}
END;

CREATE TRIGGER {name}_update AFTER UPDATE{of_published} ON {table}
BEGIN{publish_updated}
END;

CREATE TRIGGER {name}_update_key AFTER UPDATE{of_unique} ON {table}
WHEN {stream} IN (SELECT stream FROM streamld_capture)
BEGIN{publish_replaced}{publish_old}{publish_first}
END;

CREATE TRIGGER {name}_delete AFTER DELETE ON {table}
BEGIN{publish_old}
END;

INSERT INTO streamld_create SELECT {stream} WHERE NOT {is_template};
INSERT INTO streamld_merge SELECT name FROM streamld_stream WHERE name BETWEEN {range} AND staged_count;
INSERT INTO streamld_promote
SELECT id FROM streamld_stream WHERE name BETWEEN {range} AND id IN (SELECT stream FROM streamld_attribute);

INSERT INTO streamld_capture
VALUES (
    {stream}, '{name}', {table_name}, {selection}, iif({is_template}, NULL, ''),
    (SELECT position FROM streamld_deleted WHERE name = {stream}));

DELETE FROM streamld_capture_record WHERE stream BETWEEN {range};
INSERT INTO streamld_capture_record
SELECT stream, table_name, {selection}, {key_names}, {columns},
    (SELECT json_group_array(name) FROM pragma_table_xinfo({table_name}) WHERE name NOT IN (SELECT value FROM json_each({columns}))),
    {row_sql},
    triggers, definition, root_page, floor, random()
FROM streamld_capture_source
WHERE stream = {stream};
)";

// Returns the members of route_counts.
constexpr std::string_view capture_routes_template = R"(
    SELECT total(planned = published) AS same, total(planned <> published) AS moved, total(planned IS NULL)
    FROM (
        SELECT max(published) AS published, max(planned) AS planned
        FROM (
            SELECT key, stream AS published, NULL AS planned FROM streamld_latest WHERE stream BETWEEN {range} AND NOT deleted
            UNION ALL SELECT CAST({key} AS TEXT), NULL, coalesce({row_stream}, '') FROM {table} AS t)
        GROUP BY key)
    WHERE published IS NOT NULL)";

// The command has checked the history only in its own database.
constexpr std::string_view capture_history_template = R"(
CREATE TEMP TABLE streamld_capture_guard (
    earlier CONSTRAINT "streamld: another table or column has filled these streams; choose another prefix, or withdraw its grants and run streamld capture with --drop-history"
        CHECK (earlier IS NULL)
);
INSERT INTO streamld_capture_guard
SELECT r.stream
FROM streamld_capture_record AS r
WHERE r.stream BETWEEN {range} AND r.stream NOT IN (SELECT stream FROM streamld_capture)
    AND {stream} NOT IN (SELECT stream FROM streamld_capture_record)
    AND EXISTS (SELECT 1 FROM streamld_stream WHERE name BETWEEN {range})
    AND (r.table_name <> {table_name} AND r.table_name IN (SELECT name FROM sqlite_master)
        OR {tenant_name} IN (SELECT value FROM json_each(r.columns) UNION SELECT value FROM json_each(r.hidden_columns))
        OR (SELECT moved FROM ({routes})) > 0);
DROP TABLE streamld_capture_guard;
)";

constexpr std::string_view capture_rule_template = R"(
UPDATE streamld_rule SET keep_latest = 1 WHERE {is_template} AND name BETWEEN {range};
INSERT INTO streamld_rule (is_prefix, name, age, guard_consumers, keep_latest)
VALUES ({is_template}, {low}, 86400, 0, 1)
ON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = 1;
)";

constexpr std::string_view capture_load_template = R"(
-- Publishes the differences between the stream and the table.
INSERT INTO {procedure}
SELECT {template}stream, key, NULL
FROM (
    SELECT stream, key FROM streamld_latest WHERE stream BETWEEN {range} AND NOT deleted
    EXCEPT SELECT {row_stream}, {key} FROM {table} AS t);

INSERT INTO {procedure}
SELECT {template}{row_stream}, {key}, {payload}
FROM {table} AS t;

DELETE FROM streamld_capture_stale WHERE stream = {stream};
)";

using script_values = std::map<std::string_view, std::string>;

/// Replaces each {placeholder}. The inserted text is not scanned again.
std::string fill_template(std::string_view text, const script_values& values) {
    std::string sql;
    for (auto open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
        const auto close = text.find('}', open);
        sql.append(text.substr(0, open)).append(values.at(text.substr(open + 1, close - open - 1)));
        text.remove_prefix(close + 1);
    }
    return sql.append(text);
}

/// The condition that `t` has the key of `row`. The comparison in the index's collation finds the
/// row. The other one distinguishes values that are different keys of a stream, like 'a' and 'A'.
std::string same_key_sql(connection& db, const source_table& table, const std::string& row) {
    constexpr const char* find_collation = R"(
        SELECT x.coll
        FROM pragma_index_list(?1) AS l
        JOIN pragma_index_xinfo(l.name) AS x
        WHERE l.origin = 'pk' AND x.name = ?2)";
    std::vector<std::string> conditions;
    for (const std::string& column : table.key) {
        const auto collation = db.text(find_collation, table.name, column);
        conditions.push_back(fill_template(
            collation ? "t.{column} = {row}.{column} COLLATE {collation} AND quote(t.{column}) = "
                        "quote({row}.{column})"
                      : "t.{column} = {row}.{column}",
            {{"row", row},
             {"column", sql_identifier(column)},
             {"collation", sql_identifier(collation.value_or(""))}}
        ));
    }
    return sql_list(conditions, " AND ");
}

/// The condition that `t` has both the key and the stream of `row`.
std::string same_address_sql(connection& db, const capture_plan& plan, const std::string& row) {
    std::string condition = same_key_sql(db, plan.table, row);
    if (plan.is_template())
        condition += " AND " + row_tenant_sql("t", plan) + " IS " + row_tenant_sql(row, plan);
    return condition;
}

/// Returns the OF clause for the key and for the columns that `sql` reads from `row`. The inputs of
/// a generated column are not known, so a table that has one gets no clause.
std::string update_columns_sql(
    connection& db, const source_table& table, const std::string& sql, const std::string& row
) {
    if (db.integer("SELECT 1 FROM pragma_table_xinfo(?1) WHERE hidden > 1", table.name)) return "";
    std::string clause = " OF rowid, oid, _rowid_";
    for (const std::string& column : table.columns)
        if (std::ranges::count(table.key, column) > 0 ||
            sql.find(row + "." + sql_identifier(column)) != std::string::npos)
            clause.append(", ").append(sql_identifier(column));
    return clause;
}

void add_replace_handling(
    connection& db, const capture_plan& plan, bool is_rowid, script_values& values
) {
    values["conflict_objects"] = values["publish_replaced"] = "";
    auto conditions = conflict_conditions(db, plan.table.name);
    // The replaced row can have the same key in another tenant's stream.
    if (is_rowid && plan.is_template()) conditions.push_back(same_key_sql(db, plan.table, "NEW"));
    values["of_unique"] =
        update_columns_sql(db, plan.table, sql_list(conditions, " ") + values["new_stream"], "NEW");
    if (conditions.empty()) return;
    values["notes_max"] = std::to_string(conditions.size() + 8);
    for (const std::string& condition : conditions) {
        values["conflict"] = condition;
        const auto note = fill_template(capture_note_template, values);
        values["note_for_insert"] += note + ";";
        values["note_for_update"] +=
            note + fill_template("\n        AND ({is_old}) IS NOT 1;", values);
    }
    values["conflict_objects"] = fill_template(capture_conflict_template, values);
    values["publish_replaced"] = fill_template(capture_replaced_template, values);
}

void add_tenant_handling(bool is_rowid, script_values& values) {
    values["tenant_procedures"] = embedded_sql("sqlite/capture/tenants.sql");
    values["template"] = values["stream"] + ", "; // Their additional first argument.
    // Only an update that sets the tenant can need a new stream, so the others compile no check of
    // its name.
    values["procedure"] = is_rowid ? "streamld_capture_known_row" : "streamld_capture_tenant_row";
    values["publish_updated"] = fill_template(capture_new_template, values);
    values["procedure"] = "streamld_capture_tenant_row";
    if (is_rowid) values["publish_first"] = fill_template(capture_first_template, values);
}

} // namespace

capture_script::capture_script(connection& db, const capture_plan& plan) {
    const source_table& table = plan.table;
    const bool is_rowid =
        !db.integer("SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk'", table.name);
    const auto key_of = [&](const std::string& row) {
        return is_rowid ? row + "." + sql_identifier(table.key.front()) + " || ''"
                        : row_key_sql(row, table.key);
    };
    std::vector<std::string> key_columns = plan.address_columns();
    if (std::ranges::count(key_columns, plan.tenant_column) > 1) key_columns.pop_back();
    std::ranges::transform(key_columns, key_columns.begin(), sql_identifier);
    const std::string low = sql_literal(plan.streams().low);
    values_ = {
        {"name", plan.name},
        {"stream", sql_literal(plan.stream)},
        {"is_template", plan.is_template() ? "1" : "0"},
        {"template", ""},
        {"tenant_procedures", ""},
        {"publish_first", ""},
        {"low", low},
        // UTF-8 has no byte 0xFF.
        {"range", low + " AND " + low + (plan.is_template() ? " || x'FF'" : "")},
        {"row_stream", row_stream_sql("t", plan)},
        {"old_stream", row_stream_sql("OLD", plan)},
        {"new_stream", row_stream_sql("NEW", plan)},
        {"noted_stream", row_stream_sql("c", plan)},
        {"table", sql_identifier(table.name)},
        {"table_name", sql_literal(table.name)},
        {"tenant_name", sql_literal(plan.tenant_column)},
        {"selection", sql_literal(plan.selection)},
        {"is_explicit", plan.is_explicit ? "1" : "0"},
        {"key_names", sql_literal(column_names_json(plan.address_columns()))},
        {"columns", sql_literal(column_names_json(plan.columns))},
        {"row_sql", sql_literal(row_values_sql(plan))},
        {"procedure",
         is_rowid ? "streamld_capture_row (stream, key, payload)" : "streamld_capture_keyed_row"},
        {"payload", row_payload_sql(plan)},
        {"key_columns", sql_list(key_columns, ", ")},
        {"key", key_of("t")},
        {"old_key", key_of("OLD")},
        {"new_key", key_of("NEW")},
        {"noted_key", key_of("c")},
        {"is_old", same_address_sql(db, plan, "OLD")},
        {"is_new", same_address_sql(db, plan, "NEW")},
        {"is_noted", same_address_sql(db, plan, "c")},
        {"of_published", update_columns_sql(db, table, row_values_sql(plan), "t")},
    };
    values_["publish_updated"] = fill(capture_new_template);
    if (plan.is_template()) add_tenant_handling(is_rowid, values_);
    values_["removal"] =
        plan.is_refresh ? fill(capture_removal_template) : capture_remove_script(plan);
    values_["routes"] = fill(capture_routes_template);
    values_["publish_old"] = fill(capture_old_template);
    values_["publish_new"] = fill(capture_new_template);
    add_replace_handling(db, plan, is_rowid, values_);
}

std::string capture_script::install(bool sets_rule) const {
    return fill(capture_install_template) + (sets_rule ? fill(capture_rule_template) : "");
}

std::string capture_script::check_history() const {
    return fill(capture_history_template);
}

std::string capture_script::load() const {
    return fill(capture_load_template);
}

std::string capture_script::fill(std::string_view text) const {
    return fill_template(text, values_);
}

std::string capture_shared_script() {
    return std::string(embedded_sql("sqlite/capture/state.sql"))
        .append("\n")
        .append(embedded_sql("sqlite/capture/publish.sql"));
}

std::string capture_remove_script(const capture_plan& plan) {
    const script_values values{{"name", plan.name}, {"stream", sql_literal(plan.stream)}};
    return fill_template(capture_removal_template, values) +
           fill_template(capture_clearing_template, values);
}

} // namespace streamld::store::sqlite
