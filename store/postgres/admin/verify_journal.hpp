#pragma once
// The part of a verification that is about the journal and deletions, in the caller's snapshot.
// Blocking; one thread.

#include "store/postgres/admin/verify.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"

namespace streamld::store::postgres {

/// The store must have a journal. Its format is report.schema_version.
void verify_journal(blocking_connection& db, verify_report& report);

} // namespace streamld::store::postgres
