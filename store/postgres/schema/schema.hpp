#pragma once
// Checks that a database is suitable, and creates or migrates its schema. Blocking, on a connection
// of its own. The same steps are available as scripts for psql.

#include "store/options.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"

#include <chrono>
#include <string>

namespace streamld::store::postgres {

inline constexpr int current_format = 2;

/// Begins a transaction that holds the lock for schema changes, without the role's time limits.
extern const char* const begin_schema_change;

/// A SQL expression that is true if the store has every function that the engine calls, which holds
/// from revision 4. A restricted gateway cannot update a store of that revision, and must serve it.
/// The expression does not test the revision itself, because a dump can omit it.
inline constexpr const char* has_functions_sql = "to_regproc('streamld.read_entries') IS NOT NULL";
[[nodiscard]] bool has_functions(blocking_connection& db);

inline constexpr const char* outdated_functions_message =
    "the store has the SQL functions of a version before 0.2.0; run `streamld migrate STORE` as "
    "the owner of the schema";

/// Connects with an application name that other processes do not take for a running gateway.
[[nodiscard]] blocking_connection
open_setup_session(const dsn& where, std::chrono::milliseconds timeout, store_observer& observer);

[[nodiscard]] bool is_read_only_session(blocking_connection& db);

/// Returns 0 if there is no schema. Throws if the format is unknown, or if the role lacks the
/// privilege to read the schema.
[[nodiscard]] int read_format(blocking_connection& db);

/// A revision is a version of the functions within the current format; see sql/update.sql.
[[nodiscard]] int current_revision();
[[nodiscard]] int read_revision(blocking_connection& db);

/// True if the schema comes from `pg_dump --schema-only`, and so lacks the rows of a new store. A
/// gateway does not add them, because the data may be about to be loaded or replicated.
[[nodiscard]] bool is_schema_only(blocking_connection& db);
void complete_schema_only(blocking_connection& db);

/// Waits for the server, creates a missing schema, and migrates an older one if `options` allow it.
/// Returns the store's secret, or nothing if there is none and it cannot be saved. Throws
/// store::error with a detail for the operator. `inspect` can use the session once the schema is
/// ready.
std::string prepare_database(
    const dsn& where,
    const open_options& options,
    store_observer& observer,
    const std::function<void(blocking_connection&)>& inspect = [](blocking_connection&) {}
);

/// Throws unless the database has a store, in any format, or this role can create one.
void require_openable(const dsn& where, std::chrono::milliseconds patience);

/// The script that creates the schema in one transaction. With roles, it accepts an existing store.
[[nodiscard]] std::string schema_script(bool with_roles);

/// The script that migrates an existing schema in one transaction. It is safe to run it again.
[[nodiscard]] std::string additions_script();

} // namespace streamld::store::postgres
