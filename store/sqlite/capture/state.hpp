#pragma once
// Reads the objects of state.sql, or those that legacy captures have instead. Runs on
// the connection's thread. Only record_trimmed_rows() writes.

#include "store/capture/database.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Returns a text that changes whenever the status may have changed. Reading the status scans the
/// schema several times for each capture, and this does not. It runs no statement if the database
/// has never had a capture.
[[nodiscard]] std::string read_capture_stamp(connection& db);

[[nodiscard]] capture_list read_capture_status(connection& db);

[[nodiscard]] std::vector<capture_record> read_capture_records(connection& db);

[[nodiscard]] bool is_captured_stream(connection& db, const std::string& stream);

/// Makes the capture stale if the stream is a tenant's. A template has too many streams to inspect.
void record_trimmed_rows(connection& db, const std::string& stream);

} // namespace streamld::store::sqlite
