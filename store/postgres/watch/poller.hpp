#pragma once
// Asks the database which streams have changed since the previous poll, and passes them to the
// watcher. It polls at each interval even while notifications arrive, and is the only source of
// changes behind a transaction pooler or on a standby. Each regular poll first checks for a
// restore. Runs on the engine's loop.

#include "store/postgres/watch/notification_relay.hpp"
#include "store/postgres/watch/watcher.hpp"

namespace streamld::store::postgres {

/// Returns the point from which the next poll starts: a snapshot, and the journal's head in it.
inline constexpr const char* poll_position_sql = R"(
SELECT pg_current_snapshot()::text, (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1))";

class poller {
public:
    poller(const watch_services& engine, watcher& changes) : engine_(engine), changes_(changes) {}

    void start() { engine_.loop.spawn(run()); }

    void close() noexcept;

    [[nodiscard]] notification_relay& relay() noexcept { return relay_; }

    /// Starts a regular poll now, or after the current one, which may have begun too early.
    void request_poll() noexcept;

    /// A connection was lost or refused, so the next one may reach another server.
    void note_outage() noexcept;

    /// At the start, after an outage and after a promotion, the database may lack events. This then
    /// waits for a poll, so that the epochs are renewed before a number is assigned or read again.
    /// A poll that fails also ends the wait. Throws error(errc::busy) at the deadline. An engine
    /// that is read-only, has found a standby or has failed to renew the epochs also throws if the
    /// poll has not verified the database.
    boost::asio::awaitable<void> await_restore_check(deadline_t until, bool is_new_connection);

private:
    struct position {
        std::string snapshot;          // If empty, the observer must read all streams.
        std::int64_t journal_head = 0; // In that snapshot.
    };

    boost::asio::awaitable<void> run();
    boost::asio::awaitable<void> poll(bool is_regular);
    boost::asio::awaitable<position> read_changes(connection& db, position since, deadline_t until);

    const watch_services& engine_;
    watcher& changes_;
    notification_relay relay_{engine_.loop, engine_.connections, [this] { request_poll(); }};
    position polled_; // By the last regular poll.
    position newest_; // By the last poll of either kind.
    signal wakeup_{engine_.loop.executor()};
    signal poll_ended_{engine_.loop.executor()};
    std::uint64_t polls_wanted_ = 0;
    std::uint64_t polls_begun_ = 0;
    std::uint64_t polls_ended_ = 0;
    bool is_requested_ = false;
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
