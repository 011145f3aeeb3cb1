#pragma once
// The files of sql/, which are written for psql. Of its commands, they can use \ir with a path
// relative to sql/, and \if, \else and \endif without nesting. Any thread.

#include <string>
#include <string_view>

namespace streamld::store::postgres {

/// Returns plain SQL. `variables` lists those that are true for \if, as in ":has_key :has_table".
[[nodiscard]] std::string sql_file(std::string_view path, std::string_view variables = {});

/// Returns the statement that sql/queries/NAME.sql prepares.
[[nodiscard]] std::string query_file(const std::string& name, const std::string& variables = {});

} // namespace streamld::store::postgres
