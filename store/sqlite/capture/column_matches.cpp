#include "store/sqlite/capture/column_matches.hpp"

#include "store/sqlite/capture/row.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

std::vector<column_match> count_column_matches(
    connection& db,
    const capture_plan& plan,
    const std::vector<std::string>& hidden,
    published_value rows
) {
    std::string sql = "SELECT m.key";
    for (const std::string& column : hidden)
        sql += ", " + column_equals_sql(column, "m.value");
    sql += capture_script(db, plan).fill(" {published_members} WHERE CASE m.key");
    std::vector<column_match> pairs;
    for (const std::string& column : plan.columns) {
        sql += " WHEN " + sql_literal(column) + " THEN " + column_equals_sql(column, "m.value");
        for (const std::string& other : hidden)
            pairs.push_back({column, other});
    }
    sql += rows == published_value::unchanged ? " END = 1" : " END = 0";

    // GROUP BY would sort all rows, and a gateway does that in memory.
    for (statement row(db, sql); row.step();) {
        const auto index = std::ranges::find(plan.columns, row.bytes(0)) - plan.columns.begin();
        auto pair = pairs.begin() + index * std::ssize(hidden);
        for (int column = 1; column <= std::ssize(hidden); ++column, ++pair) {
            ++pair->rows;
            pair->matches += row.integer(column);
        }
    }
    return pairs;
}

} // namespace streamld::store::sqlite
