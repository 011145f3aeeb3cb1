#pragma once
// Detects that a rebuild has swapped a published and a hidden column, by comparing all rows with
// the streams (docs/reference/capture.md). The call blocks, and throws store::error.

#include "store/capture/database.hpp"

namespace streamld::store {

/// Returns the pairs in which the hidden column has the stream's value in most rows where the
/// published one differs, and in more rows overall. Their counts are those of the differing rows.
[[nodiscard]] std::vector<column_match> find_swapped_columns(
    capture_database& db, capture_plan plan, const std::vector<std::string>& hidden
);

} // namespace streamld::store
