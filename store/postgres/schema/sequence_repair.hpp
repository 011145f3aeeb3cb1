#pragma once
// Logical replication copies rows, but not the state of sequences. On the new server the journal
// would then ignore new entries, because their serial numbers look old, and a new stream could get
// the id of an earlier one. This advances both sequences past the stored rows.

#include "store/postgres/libpq/blocking_connection.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::store::postgres {

/// Requires a primary server. Writes nothing if the sequences are
/// correct. Throws store::error if they are not and the role does not own the schema.
boost::asio::awaitable<void> repair_sequences(connection& db, deadline_t until);

/// The same, blocking, for a start or a command. It skips a standby.
void repair_sequences(blocking_connection& db);

} // namespace streamld::store::postgres
