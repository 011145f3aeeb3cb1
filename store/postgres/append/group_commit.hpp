#pragma once
// Makes one group of publishes durable over a connection: one pipeline, one round trip, one commit.
// Afterwards the observer is told, then everybody is answered, in that order. The engine's loop.

#include "store/backend/incident_list.hpp"
#include "store/common/refusals.hpp"
#include "store/postgres/append/append_queue.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>

namespace streamld::store::postgres {

class group_commit {
public:
    group_commit(incident_list& incidents, commit_hooks hooks)
        : incidents_(incidents), hooks_(std::move(hooks)) {}

    /// Answers all but those whose stream is held by another transaction, which come back. `wait`:
    /// how long to wait for it, where all are of one stream; zero: not at all.
    boost::asio::awaitable<append_list>
    run(connection& db, append_list members, std::chrono::milliseconds wait);

    /// Records the failure, and gives it to the members as their result.
    void refuse_all(append_list members, const postgres_fault& fault);

private:
    boost::asio::awaitable<append_list>
    run_singly(connection& db, append_list members, std::chrono::milliseconds wait);
    append_list settle(append_list members, const std::vector<append_answer>& answers);

    incident_list& incidents_;
    commit_hooks hooks_;
};

/// Everybody whose deadline has passed is refused and taken out.
void refuse_late(append_list& members, deadline_t now, bool is_locked = false);

} // namespace streamld::store::postgres
