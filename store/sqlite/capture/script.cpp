#include "store/sqlite/capture/script.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/sqlite/capture/conflicts.hpp"
#include "store/sqlite/capture/row.hpp"
#include "store/sqlite/schema/schema_stamp.hpp"

#include <algorithm>
#include <sstream>

namespace streamld::store::sqlite {

namespace {

using script_values = std::map<std::string_view, std::string>;

/// Returns the sections of the template files by name.
std::map<std::string, std::string, std::less<>> read_template_sections() {
    constexpr std::string_view heading = "--- name: ";
    std::map<std::string, std::string, std::less<>> sections;
    std::string name;
    for (const std::string file : {"triggers", "install", "load", "removal_proof", "script"}) {
        std::istringstream lines(
            std::string(embedded_sql("sqlite/capture/" + file + ".template.sql"))
        );
        for (std::string line; std::getline(lines, line);)
            if (line.starts_with(heading))
                name = line.substr(heading.size());
            else if (!line.starts_with("---"))
                sections[name].append(line).append("\n");
    }
    for (auto& section : sections)
        section.second.erase(section.second.find_last_not_of('\n') + 1);
    return sections;
}

/// Replaces each {placeholder} with its value, which is not scanned again, or else with the section
/// of that name.
// NOLINTNEXTLINE(misc-no-recursion): No section contains itself.
std::string fill_template(std::string_view text, const script_values& values) {
    static const auto sections = read_template_sections();
    std::string sql;
    for (auto open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
        const auto close = text.find('}', open);
        const auto name = text.substr(open + 1, close - open - 1);
        const auto value = values.find(name);
        sql.append(text.substr(0, open));
        sql += value != values.end() ? value->second
                                     : fill_template(sections.at(std::string(name)), values);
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
        const auto collation = db.first<std::string>(find_collation, table.name, column);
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
    if (!plan.conditions.empty())
        condition += " AND " + row_match_sql("t", plan) + " = " + row_match_sql(row, plan);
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
    // The replaced row can have the same key, and belong to another stream or to none.
    if (is_rowid && (plan.is_template() || !plan.conditions.empty()))
        conditions.push_back(same_key_sql(db, plan.table, "NEW"));
    values["of_unique"] =
        update_columns_sql(db, plan.table, sql_list(conditions, " ") + values["new_stream"], "NEW");
    if (conditions.empty()) return;
    values["notes_max"] = std::to_string(conditions.size() + 8);
    for (const std::string& condition : conditions) {
        values["is_conflict"] = condition;
        const std::string separator = values["note_for_insert"].empty() ? "" : "\n";
        values["note_for_insert"] += separator + fill_template("{note};", values);
        values["note_for_update"] += separator + fill_template("{note_other};", values);
    }
    values["conflict_objects"] = fill_template("{conflict}\n", values);
    values["publish_replaced"] = fill_template("{replaced}", values);
}

void add_tenant_handling(bool is_rowid, script_values& values) {
    values["tenant_procedures"] = embedded_sql("sqlite/capture/tenants.sql");
    values["template"] = values["stream"] + ", "; // Their additional first argument.
    // Only an update that sets the tenant can need a new stream, so the others compile no check of
    // its name.
    values["procedure"] = is_rowid ? "streamld_capture_known_row" : "streamld_capture_tenant_row";
    values["publish_updated"] = fill_template("{new}", values);
    values["procedure"] = "streamld_capture_tenant_row";
    if (is_rowid) values["publish_first"] = fill_template("{first}", values);
}

std::string flag_sql(bool value) {
    return value ? "1" : "0";
}

/// Makes the statements atomic. They must contain this number of checks; see script.template.sql.
std::string atomic_script(const std::string& statements, int checks) {
    return fill_template(
        "{begin}\n{statements}\n{end}\n",
        {{"statements", keeping_removal_proofs(statements)},
         {"check_count", std::to_string(checks + 1)}}
    );
}

} // namespace

capture_script::capture_script(connection& db, const capture_plan& plan, comparison_depth depth) {
    const source_table& table = plan.table;
    const bool is_rowid =
        !db.integer("SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk'", table.name);
    const auto key_of = [&](const std::string& row) {
        return is_rowid ? row + "." + sql_identifier(table.key.front()) + " || ''"
                        : row_key_sql(row, table.key);
    };
    std::vector<std::string> key_columns = plan.routing_columns();
    std::ranges::transform(key_columns, key_columns.begin(), sql_identifier);
    const std::string low = sql_literal(plan.streams().low);
    values_ = {
        {"name", plan.name},
        {"stream", sql_literal(plan.stream)},
        {"is_template", flag_sql(plan.is_template())},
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
        {"former_conditions", sql_literal(conditions_json(plan.former_conditions))},
        {"sets_columns", flag_sql(plan.sets_columns)},
        {"conditions", sql_literal(conditions_json(plan.conditions))},
        {"has_conditions", flag_sql(!plan.conditions.empty())},
        {"sets_conditions", flag_sql(plan.sets_conditions)},
        {"hidden_prefix", "'capture_hidden:' || " + sql_literal(plan.stream) + " || char(9)"},
        {"chosen_at", std::to_string(plan.chosen_at)},
        {"moves", flag_sql(plan.moves)},
        {"given_name", sql_literal(plan.given_name)},
        {"tenant_stream", row_tenant_stream_sql("t", plan)},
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
    if (depth == comparison_depth::tenants) values_["is_unchanged"] = "0";
    if (plan.history != history_step::begin_drop) values_["begin_drop"] = "";
    if (plan.history != history_step::finish) values_["finish_drop"] = "";
    if (plan.is_refresh) values_["clearing"] = "";
    values_["publish_updated"] = fill("{new}");
    if (plan.is_template()) add_tenant_handling(is_rowid, values_);
    values_["publish_old"] = fill("{old}");
    values_["publish_new"] = fill("{new}");
    add_replace_handling(db, plan, is_rowid, values_);
}

std::string capture_script::fill(std::string_view text) const {
    return fill_template(text, values_);
}

bool has_removal_proof(connection& db, const std::string& stream) {
    static const std::string sql =
        std::string("SELECT 1 FROM streamld_meta WHERE key = 'capture_removed:' || ?1 AND value = "
        ) +
        schema_stamp_sql;
    return db.integer(sql.c_str(), stream).has_value();
}

std::string capture_shared_script() {
    std::string sql;
    for (const std::string file : {"tables", "state", "publish"})
        sql.append(embedded_sql("sqlite/capture/" + file + ".sql")).append("\n");
    return sql;
}

std::string capture_install_script(connection& db, const capture_plan& plan) {
    const capture_script script(db, plan);
    return atomic_script(
        capture_shared_script() + (plan.is_template() ? script.fill("{check_tenants}\n\n") : "") +
            script.fill("{check_scope}\n\n{rule_guard}\n\n{install}\n\n{rule}\n\n{load}") +
            (plan.drops_history ? script.fill("\n\n{drop_history}") : ""),
        plan.is_template() ? 3 : 2
    );
}

std::string capture_remove_script(const capture_plan& plan) {
    const script_values values{{"name", plan.name}, {"stream", sql_literal(plan.stream)}};
    // Users review this script, and the descriptions of the tables would only lengthen it.
    std::istringstream lines{std::string(embedded_sql("sqlite/capture/tables.sql"))};
    std::string tables;
    for (std::string line; std::getline(lines, line);)
        if (!line.empty() && !line.starts_with("--")) tables.append(line).append("\n");
    return atomic_script(
        tables + fill_template("\n{save_proof}\n{removal}\n{clearing}", values), 0
    );
}

} // namespace streamld::store::sqlite
