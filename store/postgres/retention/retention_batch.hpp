#pragma once
// The writes of store/retention_store.hpp. Each takes one round trip, so the server holds no lock
// while it waits for a reply. The functions run on the engine's loop, and throw store::error.

#include "store/postgres/append/group_commit.hpp"
#include "store/postgres/deletion.hpp"
#include "store/retention_store.hpp"

namespace streamld::store::postgres {

/// The caller must report the closed and deleted streams to the observer.
struct applied_batch {
    std::vector<retention_result> results;
    ended_streams closed;
    std::vector<deleted_life> deleted;
};

boost::asio::awaitable<applied_batch> apply_retention(
    connection& db,
    std::vector<retention_action> actions,
    lock_policy locks,
    bool has_current_functions,
    deadline_t deadline
);

[[nodiscard]] query protect_stream_query(const std::string& stream);

boost::asio::awaitable<bool>
claim_retention_lease(connection& db, leader_claim claim, deadline_t deadline);

} // namespace streamld::store::postgres
