#pragma once
// A run is a range of the journal in which all rows are deletions. The rows stay for good, so reads
// and sweeps that do not need them jump over the runs. No row is ever inserted below the journal's
// head, so a run stays valid whoever writes to the store. Runs are only hints, in streamld_meta.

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
