#pragma once
// Notices what others have published. Notifications are heard on a connection of its own that never
// sits in a transaction and never waits for anybody but the server; a poll looks each interval
// whatever happens, and is all there is where notifications do not arrive (a transaction pooler, a
// standby) or are not wanted. Whether they arrive is tried, not assumed: the listener asks itself a
// question at its start and every few seconds. After every reconnect the observer is told to look
// at everything. The questions also reveal other listeners, without which the notifier can stay
// silent. The engine's loop.

#include "store/options.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"
#include "store/postgres/watch/known_heads.hpp"
#include "store/postgres/watch/notification_relay.hpp"
#include "store/postgres/watch/notifier.hpp"
#include "store/postgres/watch/restore_detector.hpp"
#include "store/postgres/watch/standby_monitor.hpp"

#include <atomic>
#include <memory>
#include <string>

namespace streamld::store::postgres {

/// Returns the point from which the watcher polls: a snapshot, and the journal's head in it.
inline constexpr const char* poll_position_sql = R"(
SELECT pg_current_snapshot()::text, (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1))";

class watcher {
public:
    /// The parts of the engine that the watcher runs before a poll, or informs of commits.
    struct collaborators {
        notifier& peers;
        restore_detector& restores;
        standby_monitor& standby; // Used only if the engine is read-only.
        std::function<void(std::string_view stream)> on_growth;
        std::function<void()> on_unknown_growth; // Any stream may have grown.
    };

    /// `listen_at` is where to LISTEN. All arguments must outlive the watcher.
    watcher(
        engine_loop& loop,
        const dsn& listen_at,
        pool& connections,
        collaborators parts,
        store_observer& observer,
        const open_options& options
    );

    void start();

    /// These heads the observer knows already. `is_in_order`: each stream's publishes come as they
    /// were committed, so a number that comes twice tells of a restore.
    void saw_own(commit_report appends, bool is_in_order);
    void saw_own(const ended_streams& ended);

    /// This process has deleted it. Tells the observer, unless a look was faster.
    void tell_deleted(const stream_deletion& gone);

    /// Look now.
    void poke() noexcept;

    /// Somebody has lost a connection, or got none.
    void note_outage() noexcept;

    /// At the start, after an outage and after a promotion, the database may lack events. This then
    /// waits for a look, so that the epochs are renewed before a number is assigned or read again.
    /// A look that fails also ends the wait. Throws error(errc::busy) at the deadline. An engine
    /// that is read-only or has found a standby also throws if the look has not verified the
    /// database.
    boost::asio::awaitable<void> look_after_outage(deadline_t until, bool is_new_connection);

    void close() noexcept;

    // Any thread.

    [[nodiscard]] bool is_by_polling() const noexcept { return !is_notified_.load(); }

    [[nodiscard]] std::uint64_t reconnects() const noexcept { return reconnects_.load(); }

    [[nodiscard]] bool is_listening() const noexcept { return is_listening_.load(); }

private:
    struct poll_position {
        std::string snapshot;          // If empty, the observer must check all streams.
        std::int64_t journal_head = 0; // In that snapshot.
    };

    struct change_row;

    boost::asio::awaitable<void> poll();
    boost::asio::awaitable<void> look();
    boost::asio::awaitable<void> poll_for_relay();
    boost::asio::awaitable<poll_position>
    report_changes(connection& db, poll_position since, deadline_t until);
    void tell_changes(const std::vector<change_row>& rows);
    void tell_unknown_changes();
    void tell_restored(restore_cause cause);
    boost::asio::awaitable<void> listen();
    boost::asio::awaitable<void> listen_once();
    boost::asio::awaitable<void> hear(connection& ear);
    boost::asio::awaitable<void> ask_itself(std::string nonce);
    boost::asio::awaitable<bool> hear_until(connection& ear, deadline_t until, std::string nonce);
    void judge_silence();
    bool take(const std::string& payload, const std::string& nonce);
    void tell(std::vector<store_observer::grown_stream> streams, bool notifies_peers = false);

    engine_loop& loop_;
    const dsn& listen_at_;
    pool& pool_;
    notifier& peers_;
    restore_detector& restores_;
    standby_monitor& standby_;
    const std::function<void(std::string_view)> on_growth_;
    const std::function<void()> on_unknown_growth_;
    store_observer& observer_;
    const open_options& options_;
    trouble_report poll_trouble_;
    trouble_report listen_trouble_;

    poll_position polled_; // By the last regular poll.
    poll_position newest_; // By the last poll of either kind.
    known_heads heads_;    // Recently reported to the observer.
    notification_relay relay_{loop_, pool_, [this] { poke(); }};
    std::unique_ptr<connection> ear_;
    stalled_logins stalled_;
    std::string name_; // Tells its questions from those of other gateways.
    std::uint64_t question_ = 0;
    signal poll_now_;
    signal closing_;
    signal looked_;
    std::uint64_t looks_wanted_ = 0;
    std::uint64_t looks_begun_ = 0;
    std::uint64_t looks_ended_ = 0;
    bool must_look_ = false;
    bool is_closing_ = false;
    std::atomic<bool> is_notified_{false};
    std::atomic<bool> is_listening_{false};
    std::atomic<std::uint64_t> reconnects_{0};
};

} // namespace streamld::store::postgres
