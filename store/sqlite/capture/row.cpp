#include "store/sqlite/capture/row.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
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
    return boost::replace_all_copy(std::string(text), std::string_view(&wanted, 1), replacement);
}

std::string for_column(std::string_view sql, const std::string& row, const std::string& column) {
    return replace_character(sql, '$', row + "." + sql_identifier(column));
}

/// Returns a row of a VALUES list for each column, with its label and its value.
std::vector<std::string> labeled_values(const std::vector<std::string>& columns) {
    std::vector<std::string> rows;
    for (const std::string& column : columns) {
        const auto name = replace_character(replace_character(column, '\\', "\\\\"), '"', "\\\"");
        // The list would otherwise apply the affinity and the collation of its first column to all.
        rows.push_back(
            "(" + sql_literal('"' + name + "\":") + ", " + for_column("+$", "t", column) +
            (rows.empty() ? " COLLATE BINARY)" : ")")
        );
    }
    return rows;
}

/// The SQL literals that equal the value of a condition. A column can hold numbers and texts.
std::string equal_literals(const std::string& value) {
    if (value == "true" || value == "false")
        return sql_literal(value) + (value == "true" ? ", 1, '1'" : ", 0, '0'");
    double number = 0;
    const char* const end = value.data() + value.size();
    const auto parsed = std::from_chars(value.data(), end, number);
    const bool is_number = parsed.ec == std::errc() && parsed.ptr == end && std::isfinite(number);
    return sql_literal(value) + (is_number ? ", " + value : "");
}

/// Removes the text up to the end of the next quoted identifier from `sql`, and returns that name.
std::optional<std::string> take_identifier(std::string_view& sql) {
    for (auto open = sql.find_first_of("'\""); open != std::string_view::npos;
         open = sql.find_first_of("'\"")) {
        const char quote = sql[open];
        sql.remove_prefix(open);
        std::string text;
        while (sql.starts_with(quote)) { // A doubled quote continues the text.
            const auto close = std::min(sql.find(quote, 1), sql.size() - 1);
            text += sql.substr(1, close - 1);
            sql.remove_prefix(close + 1);
            if (sql.starts_with(quote)) text += quote;
        }
        if (quote == '"') return text;
    }
    return std::nullopt;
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

// The command recognizes the comment in the triggers of a table that has no record.
std::string row_match_sql(const std::string& row, const capture_plan& plan) {
    std::vector<std::string> tests;
    for (const auto& [column, value] : plan.conditions)
        tests.push_back(
            value ? for_column("+$ COLLATE BINARY IN (", row, column) + equal_literals(*value) + ")"
                  : for_column("$ IS NULL", row, column)
        );
    return "iif(" + std::string(conditions_comment) + sql_list(tests, " AND ") + ", 1, 0)";
}

std::string row_tenant_stream_sql(const std::string& row, const capture_plan& plan) {
    if (!plan.is_template()) return sql_literal(plan.stream);
    const std::string prefix = plan.streams().low;
    std::ostringstream sql;
    sql << sql_literal(prefix) << " || replace(replace(replace(nullif(" << row_tenant_sql(row, plan)
        << ", ''), '%', '%25'), '*', '%2A'), " << sql_literal({&prefix.back(), 1}) << ", '%"
        << std::hex << std::uppercase << +prefix.back() << "')";
    return sql.str();
}

std::string row_stream_sql(const std::string& row, const capture_plan& plan) {
    std::string stream = row_tenant_stream_sql(row, plan);
    if (plan.conditions.empty()) return stream;
    return "iif(" + row_match_sql(row, plan) + ", " + stream + ", NULL)";
}

std::string row_values_sql(const capture_plan& plan) {
    std::vector<std::string> rows = labeled_values(plan.columns);
    // These add nothing to the payload, but give a column the safeguards of a published one.
    for (const std::string& column : plan.routing_columns())
        if (!has_name(plan.columns, column) &&
            (column == plan.tenant_column || plan.conditions.contains(column)))
            rows.push_back(for_column("(NULL, $ IS NULL)", "t", column));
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

std::string column_equals_sql(const std::string& column, const std::string& value) {
    constexpr std::string_view comparable = "iif(CAST($ AS NUMERIC) = $, CAST($ AS NUMERIC), $)";
    const std::string own = for_column("iif(typeof($) = 'blob', lower(hex($)), $)", "t", column);
    return replace_character(comparable, '$', own) + " IS " +
           replace_character(comparable, '$', value);
}

std::map<std::string, std::string>
trace_columns(std::string_view values, std::string_view trigger) {
    const std::string start =
        "FROM (VALUES " + std::string(values.substr(0, values.find("', +t.\"")));
    trigger.remove_prefix(std::min(trigger.find(start), trigger.size()));
    std::map<std::string, std::string> names;
    while (const auto former = take_identifier(values))
        names[*former] = take_identifier(trigger).value_or("");
    return names;
}

} // namespace streamld::store::sqlite
