#pragma once
// The queries that depend on which release has created a database's capture objects. The relay and
// the blocking client share them. Any thread.

#include "store/capture/status.hpp"
#include "store/postgres/libpq/result.hpp"

namespace streamld::store::postgres {

/// Returns the capture_generation as an integer, whether the server accepts writes, and whether the
/// role can call capture_check_queue().
extern const char* const find_capture_generation;

/// For the current generation: returns whether to replace the functions of an earlier script, and
/// whether to add the indexes. Those need a column that would stop a logical replica without it.
extern const char* const find_capture_updates;

[[nodiscard]] capture_generation capture_generation_of(const result& row);

/// The relay prepares all but `status`, so the result types of their functions must never change.
struct capture_queries {
    /// Returns the rows of capture_list::add_row(), as text. A last column says whether
    /// capture_inspect() has work to do.
    const char* status;
    const char* backlog;
    const char* publish;       // $1 is the capture, and $2 the last stream visited.
    const char* newest_queued; // $1 is the stream, and $2 the highest serial.
};

/// The generation must not be `none`.
[[nodiscard]] capture_queries capture_queries_for(capture_generation generation) noexcept;

[[nodiscard]] capture_list parse_capture_status(const result& rows, capture_generation generation);

} // namespace streamld::store::postgres
