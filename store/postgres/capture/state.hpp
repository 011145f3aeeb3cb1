#pragma once
// The queries that depend on which release has created a database's capture objects. The relay and
// the blocking client share them. Any thread.

#include "store/capture/status.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"

namespace streamld::store::postgres {

/// The result of find_capture_installation.
struct capture_installation {
    capture_generation generation = capture_generation::none;
    bool is_writable = false;     // The server accepts writes.
    bool may_check_queue = false; // The role can call capture_check_queue().
};

extern const char* const find_capture_installation;

/// The result of find_capture_updates, which requires the current generation.
struct capture_updates {
    bool needs_functions = false; // They come from an earlier script.
    bool needs_indexes = false; // These need a column that would stop a logical replica without it.
};

extern const char* const find_capture_updates;

/// The relay prepares all but `status`, so the result types of their functions must never change.
struct capture_queries {
    /// Returns a capture_status_row, and whether capture_inspect() has work to do.
    const char* status;
    const char* backlog;
    const char* publish;       // $1 is the capture, and $2 the last stream visited.
    const char* newest_queued; // $1 is the stream, and $2 the highest serial.
};

/// The generation must not be `none`.
[[nodiscard]] capture_queries capture_queries_for(capture_generation generation) noexcept;

/// Returns a pipeline whose last result is the status.
[[nodiscard]] std::vector<query> capture_status_pipeline(capture_generation generation);

struct capture_report {
    capture_list captures;
    bool needs_inspection = false;
};

[[nodiscard]] capture_report
parse_capture_status(const result& rows, capture_generation generation);

/// Runs at the start. Without it, a gateway's first readers would take a stale stream for a current
/// one.
void report_captures(blocking_connection& db, store_observer& observer);

/// As log_reader::lacks_captured_rows().
boost::asio::awaitable<bool>
lacks_captured_rows(connection& db, std::string capture, deadline_t deadline);

} // namespace streamld::store::postgres
