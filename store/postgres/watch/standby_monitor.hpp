#pragma once
// Tracks how far the server of a read-only engine has replayed its primary's commits, and logs when
// it falls behind. It needs no connection to the primary. The engine owns it, and the poller
// calls it on the engine's loop; figures() can be called from any thread.

#include "store/backend/store_health.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace streamld::store::postgres {

class standby_monitor {
public:
    explicit standby_monitor(store_observer& observer) : observer_(observer) {}

    /// Reads the state of replication. Returns false if the rest of the poll can be skipped,
    /// because nothing has been replayed since a recent complete poll.
    boost::asio::awaitable<bool> poll(connection& db, deadline_t until);

    /// Throws error(errc::unavailable) while no gateway assigns journal positions at the primary.
    void require_advancing_journal() const;

    [[nodiscard]] replica_figures figures() const;

private:
    using clock = std::chrono::steady_clock;

    struct status_row;

    void update(replica_figures& next, const status_row& status, clock::time_point asked_at);
    void publish(const replica_figures& next);

    store_observer& observer_;
    std::string replayed_;                 // Changes whenever a commit becomes visible.
    std::optional<std::int64_t> receiver_; // The WAL receiver's process, or 0. Empty at first.
    std::int64_t last_commit_ms_ = 0;
    std::int64_t first_queued_ = 0; // The oldest journal entry without a position, or 0.
    clock::time_point queued_since_;
    clock::time_point quiet_since_;
    clock::time_point next_complete_poll_;
    mutable std::mutex mutex_;
    replica_figures figures_{.current_as_of = clock::now()};
};

/// Returns a pg_snapshot in which no transaction is visible that later statements cannot see.
/// pg_current_snapshot() is unsuitable on a standby, where it omits the transactions in progress.
/// `previous` is the last result from this server, or empty.
boost::asio::awaitable<std::string>
read_standby_snapshot(connection& db, std::string previous, deadline_t until);

} // namespace streamld::store::postgres
