#pragma once
// Creates and updates the tables, views and functions that all captures of a database share. The
// call blocks, and throws store::error.

#include "store/postgres/capture/session.hpp"

namespace streamld::store::postgres {

/// Runs shared_capture_sql() unless its objects are current, because replacing the functions is
/// slow, and discards the plans of all sessions that use them.
void install_shared_objects(capture_session& session);

} // namespace streamld::store::postgres
