#pragma once
// Generates the SQL that installs or removes the capture of one table. Only the table's own
// triggers refer to it, so a migration can still drop and rebuild it. Runs on the connection's
// thread, and changes nothing.

#include "store/common/capture_database.hpp"
#include "store/sqlite/file/connection.hpp"

#include <string>

namespace streamld::store::sqlite {

[[nodiscard]] std::string capture_install_script(connection& db, const capture_plan& plan);
[[nodiscard]] std::string capture_remove_script(const capture_plan& plan);

} // namespace streamld::store::sqlite
