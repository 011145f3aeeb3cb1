#pragma once
// Migrates a store from format 1 in one transaction, and decides whether a starting gateway may do
// so. Blocking. Throws store::error with a detail for the operator.

#include "store/backend/observer.hpp"
#include "store/options.hpp"
#include "store/transfer/schema_state.hpp"

#include <string>

namespace streamld::store::postgres {

class blocking_connection;

/// Changes nothing. Throws if the database has no store.
[[nodiscard]] schema_state schema_state_of(const std::string& url);

/// Gateways can keep running, unless the store has format 1.
void migrate_store(const std::string& url, const job_watch& watch);

/// Throws errc::foreign instead if `options` forbid it or another gateway might be using the store.
void migrate_if_unused(blocking_connection& db, const open_options& options);

/// The migration as one statement, which must follow begin_schema_change.
[[nodiscard]] std::string migration_sql();

/// Brings the store to the current revision, or warns if it cannot.
void update_if_permitted(blocking_connection& db, store_observer& observer);

/// That update as one statement, which must follow begin_schema_change.
[[nodiscard]] std::string update_sql();

} // namespace streamld::store::postgres
