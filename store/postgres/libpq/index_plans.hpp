#pragma once
// Gives a statement the planner settings of the schema's functions. It then uses the indexes
// whatever the statistics say, so a session can keep one plan while the tables grow.

#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

/// Applies to the rest of the transaction.
[[nodiscard]] query index_plans_query();

/// Runs a read as a prepared statement with these settings, in a transaction of its own.
boost::asio::awaitable<result>
ask_with_index_plans(connection& db, query what, deadline_t deadline);

} // namespace streamld::store::postgres
