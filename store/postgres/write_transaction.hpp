#pragma once
// The transactions in which the engine writes. Each function sends a whole transaction in one round
// trip, and returns the result of the given statement. The functions run on the engine's loop, and
// throw store::error.

#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

/// The schema's functions need a new snapshot for each statement, whatever the database's default
/// is.
inline constexpr const char* begin_sql = "BEGIN ISOLATION LEVEL READ COMMITTED";

/// Returns two statements that begin a transaction, and fail if the schema is incomplete. Its waits
/// for locks end before the deadline, so that the caller knows that nothing was stored.
[[nodiscard]] std::vector<query> begin_write(deadline_t deadline);

/// Sends `opening`, the statement and COMMIT. `opening` begins the transaction unless one is open.
boost::asio::awaitable<result>
commit_with(connection& db, std::vector<query> opening, query statement, deadline_t deadline);

/// Runs the statement after begin_write().
boost::asio::awaitable<result> write_durably(connection& db, query statement, deadline_t deadline);

/// Runs a write that can safely be repeated, in a transaction that does not wait for a standby.
boost::asio::awaitable<result> write_locally(connection& db, query statement, deadline_t deadline);

} // namespace streamld::store::postgres
