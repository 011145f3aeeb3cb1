#pragma once
// Puts a copy in the place of a store, and tells readers of it: each stream gets a new epoch, in
// the same commit. Throws store::error with a detail for the operator; the store is then as it was.

#include "store/job.hpp"

#include <cstdint>
#include <string>

namespace streamld::store::sqlite {

/// For a store that was put back by other means. Returns how many streams there are.
std::int64_t renew_epochs_of(const std::string& store);

/// Replaces the restore marker, so that the next engine accepts the store as it is.
void keep_epochs_of(const std::string& store);

/// Replaces what is in `store` with `backup`, in one transaction of SQLite, so that running
/// gateways go on with it. Before, the store is copied to `kept` (empty: it is not). A file that
/// SQLite cannot open any more is renamed to `kept` instead. Returns how many streams there are.
std::int64_t restore_store(
    const std::string& store,
    const std::string& backup,
    const std::string& kept,
    const job_watch& watch
);

} // namespace streamld::store::sqlite
