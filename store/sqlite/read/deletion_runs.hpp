#pragma once
// A run is a range of the journal in which all rows are deletions. Such rows accumulate, so reads
// and sweeps that do not need them skip the runs. No program inserts a row below the journal's
// head, so a run stays valid. The runs are stored in streamld_meta, and can be deleted safely.

#include "store/sqlite/file/connection.hpp"

#include <cstdint>
#include <optional>

namespace streamld::store::sqlite {

struct position_range {
    std::int64_t after = 0;
    std::int64_t through = 0;
};

/// Returns the first run that ends after the position.
[[nodiscard]] std::optional<position_range> next_deletion_run(connection& db, std::int64_t after);

/// Records the long runs in this range and at its ends, and forgets those that have become short.
void record_deletion_runs(connection& db, position_range range);

} // namespace streamld::store::sqlite
