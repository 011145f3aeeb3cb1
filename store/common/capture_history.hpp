#pragma once
// Checks what the earlier events of a capture's streams would reveal, and removes them
// (docs/reference/capture.md). All calls block, and throw store::error.

#include "store/common/capture_database.hpp"
#include "store/engine.hpp"

namespace streamld::store {

/// Returns why a template's streams may have the events of other tenants, or an empty string.
[[nodiscard]] std::string find_foreign_history(capture_database& db, const capture_plan& plan);

/// Trims each stream through its head. Then closes the engine, and returns the closed streams.
std::vector<std::string> trim_streams(engine& log, const stream_range& streams, bool keeps_rows);

} // namespace streamld::store
