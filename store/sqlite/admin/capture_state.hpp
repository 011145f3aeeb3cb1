#pragma once
// Reads the objects of sql/capture/state.sql, or those that legacy captures have instead. Runs on
// the connection's thread, and changes nothing.

#include "store/common/capture_database.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Runs no statement if the database has never had a capture.
[[nodiscard]] capture_list read_capture_status(connection& db);

[[nodiscard]] std::vector<capture_record> read_capture_records(connection& db);

} // namespace streamld::store::sqlite
