#pragma once
// Reads the objects of state.sql, or those that legacy captures have instead. Runs on
// the connection's thread. Only record_stream_problem() writes.

#include "store/capture/database.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] capture_generation read_capture_generation(connection& db);

/// Returns a text that changes whenever the status may have changed. Reading the status scans the
/// schema several times for each capture, and this does not. It runs no statement if the database
/// has never had a capture.
[[nodiscard]] std::string read_capture_stamp(connection& db);

[[nodiscard]] capture_list read_capture_status(connection& db);

[[nodiscard]] std::vector<capture_record> read_capture_records(connection& db);

/// Returns the stream or the template of the capture that publishes to the stream.
[[nodiscard]] std::optional<std::string>
find_owning_capture(connection& db, const std::string& stream);

/// Lists a problem that the views cannot see, until the capture's next repair.
void record_stream_problem(connection& db, const std::string& capture, const std::string& code);

} // namespace streamld::store::sqlite
