#pragma once
// Checks what the earlier events of a capture's streams would reveal, and removes them
// (docs/reference/capture.md). All calls block, and throw store::error.

#include "store/capture/database.hpp"
#include "store/engine.hpp"

namespace streamld::store {

/// Returns why a template's streams may have the events of other tenants, or an empty string.
[[nodiscard]] std::string find_foreign_history(capture_database& db, const capture_plan& plan);

void delete_streams(std::unique_ptr<engine> log, const stream_range& streams);

/// Leaves only the newest event of each key. Returns the names of the closed streams.
std::vector<std::string> compact_streams(std::unique_ptr<engine> log, const stream_range& streams);

} // namespace streamld::store
