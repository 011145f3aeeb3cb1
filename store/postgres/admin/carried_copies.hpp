#pragma once
// The part of a carrier that only mirrors use: changes of epoch, and notes
// (store/transfer/carrier.hpp). Blocking; one thread. Throws store::error.

#include "store/postgres/blocking_connection.hpp"
#include "store/transfer/carrier.hpp"

namespace streamld::store::postgres {

/// Runs inside the caller's transaction, which must be rolled back after an error.
void change_epoch(blocking_connection& db, const stream_info& stream, const epoch_change& change);

[[nodiscard]] std::string read_note(blocking_connection& db, const std::string& key);
void save_note(blocking_connection& db, const std::string& key, const std::string& value);

} // namespace streamld::store::postgres
