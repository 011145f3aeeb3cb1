#pragma once
// Checks what the earlier events of a capture's streams would reveal, and removes them
// (docs/reference/capture.md). All calls block, and throw store::error.

#include "store/backend/backend.hpp"
#include "store/capture/database.hpp"
#include "store/capture/operations.hpp"

namespace streamld::store {

/// Returns why a template's streams may have the events of other tenants, or an empty string.
[[nodiscard]] std::string find_foreign_history(capture_database& db, const capture_plan& plan);

/// Applies the request's history_choice. Throws errc::precondition if the operator must choose.
[[nodiscard]] bool
must_drop_history(capture_database& db, const capture_plan& plan, const capture_request& request);

void delete_streams(std::unique_ptr<backend> log, const stream_range& streams);

/// Leaves only the current rows in the database. Returns the names of the closed streams.
std::vector<std::string> erase_history(
    capture_database& db,
    std::unique_ptr<backend> log,
    const stream_range& streams,
    const job_watch& watch
);

} // namespace streamld::store
