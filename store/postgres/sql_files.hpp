#pragma once
// The engine's SQL files, which are written for psql. Of its commands, they can use \ir, and \if,
// \else and \endif without nesting. Any thread.

#include <string>

namespace streamld::store::postgres {

/// Returns a script of sql/ as plain SQL.
[[nodiscard]] std::string sql_file(const std::string& path);

/// Returns the statement that NAME.sql prepares, such as "read/read_pages". `variables` lists those
/// that are true for \if, as in ":has_key :has_table".
[[nodiscard]] std::string query_file(const std::string& name, const std::string& variables = {});

} // namespace streamld::store::postgres
