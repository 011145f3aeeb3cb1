#pragma once
// Compares a captured table with its stream. The comparison only reads, and the differences are
// published in short transactions, so that other writers barely wait. Blocking, on the connection's
// thread.

#include "store/capture/database.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// The triggers must be installed. This also ends the stale state. After an interruption, another
/// call publishes only what is left.
void load_capture(connection& db, const capture_plan& plan, const capture_options& options);

} // namespace streamld::store::sqlite
