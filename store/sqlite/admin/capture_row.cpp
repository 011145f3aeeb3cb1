#include "store/sqlite/admin/capture_row.hpp"

namespace streamld::store::sqlite {

namespace {

// In these templates, $ stands for the column. quote() prints enough digits to preserve a REAL.
constexpr std::string_view json_value_template = R"(CASE typeof($)
            WHEN 'text' THEN '"' || replace(replace($, '\', '\\'), '"', '\"') || '"'
            WHEN 'integer' THEN iif($ BETWEEN -9007199254740991 AND 9007199254740991, $, '"' || $ || '"')
            WHEN 'real' THEN CASE $ WHEN 9e999 THEN '"Infinity"' WHEN -9e999 THEN '"-Infinity"' ELSE quote($) END
            WHEN 'blob' THEN '"' || lower(hex($)) || '"' END)";
constexpr std::string_view key_text_template =
    "CASE typeof($) WHEN 'blob' THEN lower(hex($)) WHEN 'real' THEN quote($) ELSE $ || '' END";
constexpr std::string_view byte_count_template = "coalesce(length(CAST($ AS BLOB)), 0)";

std::string replace_character(std::string_view text, char wanted, std::string_view replacement) {
    std::string result;
    for (const char& c : text)
        result += c == wanted ? replacement : std::string_view(&c, 1);
    return result;
}

std::string for_column(std::string_view sql, const std::string& row, const std::string& column) {
    return replace_character(sql, '$', row + "." + sql_identifier(column));
}

/// Joins operands in groups, because SQLite limits the depth of an expression.
std::string chain_operands(const std::vector<std::string>& operands, std::string_view operation) {
    std::string sql = "(";
    for (std::size_t at = 0; at < operands.size(); ++at) {
        if (at % 32 != 0)
            sql += operation;
        else if (at > 0)
            sql.append(")").append(operation).append("(");
        sql += operands[at];
    }
    return sql + ")";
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

std::string row_payload_sql(const std::string& row, const std::vector<std::string>& columns) {
    std::vector<std::string> sizes;
    std::vector<std::string> members;
    for (const std::string& column : columns) {
        const auto name = replace_character(replace_character(column, '\\', "\\\\"), '"', "\\\"");
        sizes.push_back(for_column(byte_count_template, row, column));
        members.push_back(
            sql_literal((members.empty() ? "{\"" : ",\"") + name + "\":") + " || coalesce(" +
            for_column(json_value_template, row, column) + ", 'null')"
        );
    }
    // Encoding a very large value could exceed SQLite's limits and fail the application's write.
    return "iif(" + chain_operands(sizes, "\n        + ") + " > 16777216, '',\n        " +
           chain_operands(members, "\n        || ") + " || '}')";
}

} // namespace streamld::store::sqlite
