#pragma once
// The part of a verification that is about the journal and deletions, in the caller's snapshot.
// Blocking; one thread.

#include "store/postgres/admin/verify.hpp"
#include "store/postgres/blocking_connection.hpp"

namespace streamld::store::postgres {

/// True if the schema has their tables and triggers. To lack them is a fault only where the schema
/// says that they were made.
[[nodiscard]] bool verify_additions(blocking_connection& db, verify_report& report);

void verify_journal(blocking_connection& db, verify_report& report);

} // namespace streamld::store::postgres
