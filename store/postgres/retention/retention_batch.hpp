#pragma once
// The writes of store/backend/retention_store.hpp, and single trims. Each takes one round trip, so
// the server holds no lock while it waits for a reply. The functions run on the engine's loop, and
// throw store::error.

#include "store/backend/retention_store.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

/// Moves the horizon. The sweeper deletes the rows later.
boost::asio::awaitable<trim_outcome>
trim_stream(connection& db, const commit_hooks& hooks, trim_request request, deadline_t deadline);

boost::asio::awaitable<std::vector<retention_result>> apply_retention(
    connection& db,
    const commit_hooks& hooks,
    std::vector<retention_action> actions,
    lock_policy locks,
    deadline_t deadline
);

[[nodiscard]] query protect_stream_query(const std::string& stream);

boost::asio::awaitable<bool> claim_retention_lease(
    connection& db, const commit_hooks& hooks, leader_claim claim, deadline_t deadline
);

} // namespace streamld::store::postgres
