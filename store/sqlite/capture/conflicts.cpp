#include "store/sqlite/capture/conflicts.hpp"

#include "store/sqlite/capture/index_definition.hpp"
#include "store/sqlite/capture/row.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

struct written_column {
    std::string name;
    std::string value; // The SQL for the value that is about to be stored.
    bool is_generated = false;
};

std::vector<written_column> written_columns(connection& db, const std::string& table) {
    // REPLACE stores the default instead of a NULL that violates NOT NULL.
    constexpr const char* sql = R"(
        SELECT name, hidden > 1, iif("notnull" AND dflt_value GLOB '[-0-9'']*', dflt_value, NULL)
        FROM pragma_table_xinfo(?1))";
    std::vector<written_column> columns;
    for (const auto row = db.query(sql, table); row->step();) {
        const auto [name, is_generated, fallback] = row->get<std::string, bool, std::string>();
        std::string value = "NEW." + sql_identifier(name);
        if (!fallback.empty()) value.insert(0, "coalesce(").append(", ").append(fallback) += ')';
        columns.push_back({name, value, is_generated});
    }
    return columns;
}

/// A subquery with the new values of the columns that an index needs. It omits the others, because
/// a column that a trigger mentions cannot be dropped.
std::string
new_values_sql(const index_definition& index, const std::vector<written_column>& columns) {
    // A BEFORE UPDATE trigger sees a correct generated value only if it mentions all the inputs.
    const bool needs_all = std::ranges::any_of(columns, [&](const written_column& column) {
        return column.is_generated && index.mentions(column.name);
    });
    std::vector<std::string> values;
    for (const written_column& column : columns)
        if (needs_all || index.mentions(column.name))
            values.push_back(column.value + " AS " + sql_identifier(column.name));
    return "(SELECT " + (values.empty() ? "NULL" : sql_list(values, ", ")) + ")";
}

std::string index_conflict_sql(
    connection& db, const std::string& name, const std::vector<written_column>& columns
) {
    // The index of a constraint has no statement, and only plain columns.
    constexpr const char* find_statement =
        "SELECT sql FROM sqlite_schema WHERE type = 'index' AND name = ?1";
    auto index = parse_index_definition(db.first<std::string>(find_statement, name).value_or(""));
    std::vector<std::string> collations;
    constexpr const char* list_terms = "SELECT name, coll FROM pragma_index_xinfo(?1) WHERE key";
    for (const auto row = db.query(list_terms, name); row->step();) {
        const auto [column, collation] = row->get<std::optional<std::string>, std::string>();
        collations.push_back(sql_identifier(collation));
        if (!column) continue;
        index.terms.resize(std::max(index.terms.size(), collations.size()));
        index.terms[collations.size() - 1] = sql_identifier(*column);
        index.words.push_back(*column);
    }
    std::vector<std::string> conditions;
    conditions.reserve(collations.size());
    for (std::size_t at = 0; at < collations.size(); ++at)
        conditions.push_back(
            "(" + index.terms.at(at) + ") = (SELECT " + index.terms.at(at) + " FROM " +
            new_values_sql(index, columns) + ") COLLATE " + collations[at]
        );
    if (!index.condition.empty()) conditions.push_back("(" + index.condition + ")");
    return sql_list(conditions, " AND ");
}

} // namespace

std::vector<std::string> conflict_conditions(connection& db, const std::string& table) {
    const auto columns = written_columns(db, table);
    std::vector<std::string> conditions;
    constexpr const char* sql = R"(
        SELECT name, origin = 'pk' AND NOT (SELECT wr FROM pragma_table_list(?1))
        FROM pragma_index_list(?1)
        WHERE "unique"
        ORDER BY name)";
    for (const auto& [index, has_rowid] : db.all<std::tuple<std::string, bool>>(sql, table)) {
        conditions.push_back(index_conflict_sql(db, index, columns));
        if (has_rowid) conditions.emplace_back("t._rowid_ = NEW._rowid_");
    }
    return conditions;
}

} // namespace streamld::store::sqlite
