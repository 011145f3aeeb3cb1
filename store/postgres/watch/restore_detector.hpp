#pragma once
// Detects that the database has lost commits which readers may have seen, and then gives every
// stream a new epoch, because the lost sequence numbers will be used again. Runs on the engine's
// loop.
//
// The rule: epochs are kept as long as the database contains the newest commits that the engine has
// observed. A Postgres server recovers a prefix of its write-ahead log, and a dump is one snapshot,
// so all earlier commits are then present too. The engine remembers two things:
//
// - The head of the journal. Only engines advance it, about once a second, so publishers that use
//   SQL cannot hide a loss by writing past it.
// - The heads of the streams that changed too recently for the journal to cover them.
//
// An engine that has just started has observed nothing. It compares the server's timeline with the
// one recorded in `streamld.meta`: Postgres starts a new timeline at every promotion and
// point-in-time recovery, and either may have lost commits. A primary with synchronous replication
// records no timeline, because its failover loses nothing. It also checks a marker in that table,
// whose value is the ID of its own transaction. A dump or logical replication changes the latter.
// So does pg_repack, and therefore an engine that is running and has seen no loss rewrites the
// marker.
//
// A read-only engine cannot renew epochs. It refuses reads until the missing commits arrive, or
// until an engine at the primary has renewed the epochs or accepted the new timeline.

#include "store/backend/observer.hpp"
#include "store/common/restore_cause.hpp"
#include "store/options.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

namespace streamld::store::postgres {

class restore_detector {
public:
    restore_detector(store_observer& observer, const open_options& options)
        : observer_(observer), is_read_only_(options.postgres.is_read_only),
          checks_markers_(options.checks_restore_marker) {}

    /// Returns the cause if epochs have changed since the last check, whether this call or another
    /// process changed them. Throws store::error; the next call then repeats the check.
    boost::asio::awaitable<std::optional<restore_cause>> check(connection& db, deadline_t until);

    /// Records that `stream` has reached `head`, and whether it was closed or deleted there.
    void observe(const std::string& stream, offset_t head, bool has_ended = false);

    /// Records that a reader was given this position in the journal.
    void observe_journal(std::int64_t position) noexcept;

    /// Records that a connection was lost, so the next one may reach a different server.
    void note_outage() noexcept { ++outages_; }

    /// Records that the database assigned a sequence number for the second time.
    void note_reused_number() noexcept { pending_loss_ = restore_cause::sequence_reused; }

    /// False until the first check, and from an outage until the next check, has reached a result.
    [[nodiscard]] bool is_verified() const noexcept { return verified_outages_ == outages_; }

    /// True while the server is a standby that lacks observed commits.
    [[nodiscard]] bool is_standby_behind() const noexcept { return awaited_loss_.has_value(); }

    /// True from the first attempt to renew the epochs until a check has reached a result.
    [[nodiscard]] bool is_renewing() const noexcept { return is_renewing_; }

    /// True if this engine may write, and has found a standby but not yet verified a primary. A
    /// promotion keeps the connections open, so only another check can detect it.
    [[nodiscard]] bool awaits_promotion() const noexcept { return awaits_promotion_; }

    /// Throws error(errc::unavailable) while this engine cannot resolve a possible loss itself.
    void require_no_loss() const;

private:
    struct observed_head {
        std::pair<offset_t, bool> state; // As in observe().
        std::chrono::steady_clock::time_point since;
    };

    using head_map = std::unordered_map<std::string, observed_head>;

    /// A row of database_state.sql.
    struct state_row {
        std::string instance; // Changes with a restart, a promotion or a table rewrite.
        std::string table_id; // Changes when the tables are created again, as by a dump.
        std::string renewal;  // The transaction that last renewed all epochs.
        std::string journal_epoch;
        std::string recorded_timeline;
        bool is_copy = false; // Neither the marker nor the last renewal was written in this place.
        bool has_marker = false; // It exists, and is not a copy.
        bool is_standby = false;
        bool is_complete = false; // False while a dump is being loaded.
        bool has_streams = false;
        bool is_writable = false;
        bool is_synchronous = false; // Commits wait for a standby.
        std::int64_t server_time_ms = 0;
        std::int64_t journal_head = 0;
        std::optional<std::int64_t> replayed_time_ms; // Of a standby's newest commit.
    };

    struct database_state : state_row {
        std::string timeline; // "system identifier/timeline"; empty if unknown.
        // A standby's clock is at least this far behind its primary's.
        std::int64_t clock_lag_ms = 0;
        std::chrono::steady_clock::time_point requested_at;
    };

    boost::asio::awaitable<database_state> read_state(connection& db, deadline_t until);
    boost::asio::awaitable<std::string> read_timeline(connection& db, deadline_t until);
    [[nodiscard]] std::optional<restore_cause>
    find_rollback(const database_state& now, std::int64_t journal_head) const;
    boost::asio::awaitable<bool>
    lacks_observed_events(connection& db, const database_state& now, deadline_t until);
    boost::asio::awaitable<void>
    record_markers(connection& db, const database_state& now, deadline_t until);
    boost::asio::awaitable<void> renew(connection& db, database_state& now, deadline_t until);
    bool accept(database_state now);

    store_observer& observer_;
    const bool is_read_only_;
    const bool checks_markers_;
    std::optional<database_state> known_; // As of the last check that reached a result.

    // Heads observed since the journal last advanced, and in the period before that.
    head_map recent_heads_;
    head_map older_heads_;
    std::chrono::steady_clock::time_point observed_at_;
    std::int64_t journal_head_ = 0; // The highest position observed.

    std::uint64_t outages_ = 1; // The start counts as one.
    std::uint64_t verified_outages_ = 0;
    std::optional<restore_cause> pending_loss_; // Stays set until the epochs are renewed.
    std::optional<restore_cause> awaited_loss_; // Only the primary can resolve it.
    bool awaits_promotion_ = false;
    bool is_renewing_ = false;
    bool has_warned_ = false;
    bool has_warned_of_marker_ = false;
};

} // namespace streamld::store::postgres
