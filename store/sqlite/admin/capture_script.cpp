#include "store/sqlite/admin/capture_script.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/sqlite/admin/capture_conflicts.hpp"
#include "store/sqlite/admin/capture_row.hpp"

#include <map>

namespace streamld::store::sqlite {

namespace {

constexpr std::string_view capture_removal_template = R"(DROP TRIGGER IF EXISTS {name}_insert;
DROP TRIGGER IF EXISTS {name}_update;
DROP TRIGGER IF EXISTS {name}_delete;
DROP TRIGGER IF EXISTS {name}_before_insert;
DROP TRIGGER IF EXISTS {name}_before_update;
DROP TABLE IF EXISTS {name}_conflict;
DELETE FROM streamld_capture WHERE stream = {stream};
DELETE FROM streamld_capture_failure WHERE stream = {stream};
)";

// A noted row survives if the statement ignores or updates it, so only the newest notes are kept.
// A write cannot simply clear them, because it may be nested in a REPLACE that is still under way.
constexpr std::string_view capture_conflict_template = R"(
-- The keys of the rows that REPLACE may be about to delete.
CREATE TABLE {name}_conflict ({key_columns});

CREATE TRIGGER {name}_before_insert BEFORE INSERT ON {table}
BEGIN{note_for_insert}
    DELETE FROM {name}_conflict WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_conflict) - {notes_max};
END;

CREATE TRIGGER {name}_before_update BEFORE UPDATE ON {table}
BEGIN{note_for_update}
    DELETE FROM {name}_conflict WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_conflict) - {notes_max};
END;
)";

constexpr std::string_view capture_note_template = R"(
    INSERT INTO {name}_conflict
    SELECT {key_columns} FROM {table} AS t
    WHERE {conflict})";

constexpr std::string_view capture_replaced_template = R"(
    INSERT INTO streamld_capture_change
    SELECT {stream}, {noted_key}, NULL
    FROM {name}_conflict AS c
    WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted});
    DELETE FROM {name}_conflict WHERE _rowid_ IN (
        SELECT _rowid_ FROM {name}_conflict AS c WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted}));)";

// These read the table instead of trusting OLD and NEW, because another trigger may have run first
// and changed the row again.
constexpr std::string_view capture_old_template = R"(
    INSERT INTO streamld_capture_change
    VALUES (
        iif(EXISTS (SELECT 1 FROM {table} AS t WHERE {is_old}), NULL, {stream}),
        {old_key}, NULL);)";

constexpr std::string_view capture_new_template = R"(
    INSERT INTO streamld_capture_change
    VALUES ({stream}, {new_key}, (
        SELECT {payload}
        FROM {table} AS t
        WHERE {is_new}));)";

constexpr std::string_view capture_install_template = R"({conflict_objects}
CREATE TRIGGER {name}_insert AFTER INSERT ON {table}
BEGIN{publish_replaced}{publish_new}
END;

CREATE TRIGGER {name}_update AFTER UPDATE ON {table}
BEGIN{publish_replaced}{publish_old}{publish_new}
END;

CREATE TRIGGER {name}_delete AFTER DELETE ON {table}
BEGIN{publish_old}
END;

INSERT INTO streamld_create VALUES ({stream});

INSERT INTO streamld_rule (is_prefix, name, age, guard_consumers, keep_latest)
VALUES (0, {stream}, 86400, 0, 1)
ON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = 1;

INSERT INTO streamld_capture (stream, name, table_name, selection)
VALUES ({stream}, '{name}', {table_name}, {selection});

UPDATE streamld_capture
SET (definition, deletion) = (SELECT definition, deletion FROM streamld_capture_state WHERE stream = {stream})
WHERE stream = {stream};

-- Publishes the differences between the stream and the table.
INSERT INTO streamld_capture_change
SELECT {stream}, key, NULL
FROM (
    SELECT key FROM streamld_latest WHERE stream = {stream} AND NOT deleted
    EXCEPT SELECT {key} FROM {table} AS t);

INSERT INTO streamld_capture_change
SELECT {stream}, {key},
        {payload}
FROM {table} AS t;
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

void add_replace_handling(connection& db, const source_table& table, script_values& values) {
    values["conflict_objects"] = values["publish_replaced"] = "";
    const auto conditions = conflict_conditions(db, table.name);
    if (conditions.empty()) return;
    std::vector<std::string> key_columns = table.key;
    for (std::string& column : key_columns)
        column = sql_identifier(column);
    values["key_columns"] = sql_list(key_columns, ", ");
    values["noted_key"] = row_key_sql("c", table.key);
    values["is_noted"] = same_key_sql(db, table, "c");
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

} // namespace

std::string capture_install_script(connection& db, const capture_plan& plan) {
    script_values values{
        {"name", plan.name},
        {"stream", sql_literal(plan.stream)},
        {"table", sql_identifier(plan.table.name)},
        {"table_name", sql_literal(plan.table.name)},
        {"selection", sql_literal(plan.selection)},
        {"payload", row_payload_sql("t", plan.columns)},
        {"key", row_key_sql("t", plan.table.key)},
        {"old_key", row_key_sql("OLD", plan.table.key)},
        {"new_key", row_key_sql("NEW", plan.table.key)},
        {"is_old", same_key_sql(db, plan.table, "OLD")},
        {"is_new", same_key_sql(db, plan.table, "NEW")},
    };
    values["publish_old"] = fill_template(capture_old_template, values);
    values["publish_new"] = fill_template(capture_new_template, values);
    add_replace_handling(db, plan.table, values);
    return std::string(embedded_sql("sqlite/sql/capture.sql")) + "\n" +
           capture_remove_script(plan) + fill_template(capture_install_template, values);
}

std::string capture_remove_script(const capture_plan& plan) {
    return fill_template(
        capture_removal_template, {{"name", plan.name}, {"stream", sql_literal(plan.stream)}}
    );
}

} // namespace streamld::store::sqlite
