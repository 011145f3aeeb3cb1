#pragma once
// SQL expressions that encode a row of a captured table. They avoid json_object(), which rounds
// floating-point numbers, and which a trigger cannot call before SQLite 3.41 if trusted_schema is
// off. `row` is NEW, OLD or a table alias. Pure functions; any thread.

#include "store/capture/plan.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::store::sqlite {

[[nodiscard]] std::string sql_identifier(std::string_view name);
[[nodiscard]] std::string sql_literal(std::string_view text);
[[nodiscard]] std::string
sql_list(const std::vector<std::string>& parts, std::string_view separator);

/// The value is NULL if any column of the key is NULL.
[[nodiscard]] std::string row_key_sql(const std::string& row, const std::vector<std::string>& key);

/// The row's tenant as text. The plan must have a template.
[[nodiscard]] std::string row_tenant_sql(const std::string& row, const capture_plan& plan);

/// 1 if the row meets the plan's conditions, and otherwise 0. The plan must have conditions.
[[nodiscard]] std::string row_match_sql(const std::string& row, const capture_plan& plan);

/// The row's stream, regardless of the conditions.
[[nodiscard]] std::string row_tenant_stream_sql(const std::string& row, const capture_plan& plan);

/// The value is NULL if the row belongs to no stream. The name is not checked.
[[nodiscard]] std::string row_stream_sql(const std::string& row, const capture_plan& plan);

/// The payload of the row `t`, as streamld_capture_row expects it; see publish.sql. It
/// contains the encoding only once, because each new connection parses all triggers.
[[nodiscard]] std::string row_payload_sql(const capture_plan& plan);

/// The part of row_payload_sql() that names the columns.
[[nodiscard]] std::string row_values_sql(const capture_plan& plan);

/// 1 if a column of the row `t` equals `value`, the decoded member of a payload, and otherwise 0.
/// NULL equals NULL. So do 1, '1' and 1.0, because a change of the column's type converts them.
[[nodiscard]] std::string column_equals_sql(const std::string& column, const std::string& value);

/// Returns the present name of each column in `values`, a result of row_values_sql(). RENAME COLUMN
/// has rewritten its copy in the trigger.
[[nodiscard]] std::map<std::string, std::string>
trace_columns(std::string_view values, std::string_view trigger);

} // namespace streamld::store::sqlite
