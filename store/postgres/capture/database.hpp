#pragma once
// Installs and removes captures in a Postgres database, with the functions in this directory.
// Blocking, on a connection of its own.

#include "store/capture/database.hpp"

#include <memory>
#include <string>

namespace streamld::store::postgres {

[[nodiscard]] std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options);

/// Returns the query for the rows of capture_list::add_row(), as text. A last column says whether
/// capture_inspect() has work to do. A store that has only legacy captures lacks capture_status.
[[nodiscard]] const char* capture_status_sql(bool is_legacy) noexcept;

} // namespace streamld::store::postgres
