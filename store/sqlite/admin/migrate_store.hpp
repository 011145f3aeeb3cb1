#pragma once
// Brings a store's tables up to date without serving it.

#include "store/job.hpp"
#include "store/transfer/schema_state.hpp"

#include <string>

namespace streamld::store::sqlite {

/// Changes nothing. Throws store::error for what is no store.
[[nodiscard]] schema_state schema_state_of(const std::string& path);

void migrate_store(const std::string& path, const job_watch& watch);

} // namespace streamld::store::sqlite
