#include "store/sqlite/capture/row.hpp"

#include <algorithm>
#include <sstream>

namespace streamld::store::sqlite {

namespace {

// In these templates, $ stands for the value. quote() prints enough digits to preserve a REAL.
// No literal ends with a backslash, which Django would take for an escape when it splits a script.
constexpr std::string_view json_value_template = R"sql(
            iif(typeof($) = 'text', '"' || replace(replace($, char(92), char(92, 92)), '"', '\"') || '"',
            iif(typeof($) = 'blob', '"' || lower(hex($)) || '"',
            iif(typeof($) = 'real', iif($ = 9e999, '"Infinity"', iif($ = -9e999, '"-Infinity"', quote($))),
            iif($ / 9007199254740992, '"' || $ || '"', $)))))sql";
constexpr std::string_view key_text_template =
    "iif(typeof($) = 'blob', lower(hex($)), iif(typeof($) = 'real', quote($), $ || ''))";

std::string replace_character(std::string_view text, char wanted, std::string_view replacement) {
    std::string result;
    for (const char& c : text)
        result += c == wanted ? replacement : std::string_view(&c, 1);
    return result;
}

std::string for_column(std::string_view sql, const std::string& row, const std::string& column) {
    return replace_character(sql, '$', row + "." + sql_identifier(column));
}

} // namespace

std::string sql_identifier(std::string_view name) {
    return '"' + replace_character(name, '"', "\"\"") + '"';
}

std::string sql_literal(std::string_view text) {
    return "'" + replace_character(text, '\'', "''") + "'";
}

std::string sql_list(const std::vector<std::string>& parts, std::string_view separator) {
    std::string list;
    for (const std::string& part : parts)
        list.append(list.empty() ? "" : separator).append(part);
    return list;
}

std::string row_key_sql(const std::string& row, const std::vector<std::string>& key) {
    if (key.size() == 1) return for_column(key_text_template, row, key.front());
    std::vector<std::string> values = key;
    for (std::string& value : values)
        value = for_column(json_value_template, row, value);
    return "'[' || " + sql_list(values, " || ',' || ") + " || ']'";
}

std::string row_tenant_sql(const std::string& row, const capture_plan& plan) {
    return for_column("iif(typeof($) = 'blob', lower(hex($)), $ || '')", row, plan.tenant_column);
}

std::string row_stream_sql(const std::string& row, const capture_plan& plan) {
    if (!plan.is_template()) return sql_literal(plan.stream);
    const std::string prefix = plan.streams().low;
    std::ostringstream sql;
    sql << sql_literal(prefix) << " || replace(replace(replace(nullif(" << row_tenant_sql(row, plan)
        << ", ''), '%', '%25'), '*', '%2A'), " << sql_literal({&prefix.back(), 1}) << ", '%"
        << std::hex << std::uppercase << +prefix.back() << "')";
    return sql.str();
}

std::string row_values_sql(const capture_plan& plan) {
    std::vector<std::string> rows;
    for (const std::string& column : plan.columns) {
        const auto name = replace_character(replace_character(column, '\\', "\\\\"), '"', "\\\"");
        // The list would otherwise apply the affinity and the collation of its first column to all.
        rows.push_back(
            "(" + sql_literal('"' + name + "\":") + for_column(", +$", "t", column) +
            (rows.empty() ? " COLLATE BINARY)" : ")")
        );
    }
    // This adds nothing to the payload, but gives the column the safeguards of a published one.
    if (plan.is_template() && std::ranges::count(plan.columns, plan.tenant_column) == 0)
        rows.push_back(for_column("(NULL, $ IS NULL)", "t", plan.tenant_column));
    return sql_list(rows, ", ");
}

std::string row_payload_sql(const capture_plan& plan) {
    // Encoding a very large value could exceed SQLite's limits and fail the application's write, so
    // it is replaced by one that is merely too large for an event.
    return "(\n        SELECT '{' || group_concat(column1 || iif(length(column2) > 16777216, "
           "hex(zeroblob(8388608)), coalesce(" +
           replace_character(json_value_template, '$', "column2") +
           ", 'null'))) || '}'\n        FROM (VALUES " + row_values_sql(plan) + "))";
}

} // namespace streamld::store::sqlite
