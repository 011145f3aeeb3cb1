#pragma once
// Brings a store's tables up to date without serving it.

#include "store/job.hpp"
#include "store/schema_state.hpp"

#include <string>

namespace streamld::store::postgres {

/// Changes nothing. Throws store::error for what is no store.
[[nodiscard]] schema_state schema_state_of(const std::string& url);

void migrate_store(const std::string& url, const job_watch& watch);

} // namespace streamld::store::postgres
