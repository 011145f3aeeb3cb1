#include "store/postgres/watch/notification_relay.hpp"

#include "store/postgres/write_transaction.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

constexpr std::chrono::milliseconds relay_slice{250}; // A poll must succeed in each.
constexpr int relay_slices = 4;
constexpr std::chrono::milliseconds relay_poll_pause{5};
constexpr std::chrono::seconds relay_call_timeout{2};

// Reading pg_locks is expensive, so a check needs this many notifications, and the pause between
// checks doubles while they find no contention.
constexpr int notifications_per_check = 16;
constexpr std::chrono::milliseconds check_pause_min{10};
constexpr std::chrono::milliseconds check_pause_max{1000};
constexpr std::chrono::milliseconds failed_check_pause{10'000};

// NOTIFY locks "database 0". streamld.publish_event() tests the advisory lock.
constexpr const char* lock_if_contended = R"(
SELECT CASE WHEN count(*) >= 3 THEN pg_try_advisory_xact_lock(1400130628, -5) ELSE false END
FROM pg_locks
WHERE NOT granted AND locktype = 'object' AND classid = 'pg_database'::regclass AND objid = 0)";

// The server releases the lock if the gateway hangs. As the last statement, this also leaves the
// transaction without a snapshot, so that it retains no dead rows.
constexpr const char* limit_relay_time = "SET LOCAL idle_in_transaction_session_timeout = '5s'";

} // namespace

void notification_relay::start() {
    loop_.spawn(run());
}

void notification_relay::close() noexcept {
    is_closing_ = true;
    notified_.notify();
    closing_.notify();
}

void notification_relay::count_notification() noexcept {
    if (++notifications_ == notifications_per_check) notified_.notify();
}

notification_relay::clock::duration notification_relay::poll_pause() const noexcept {
    if (!relays_until_) return clock::duration::max();
    return std::max<clock::duration>(relay_poll_pause, (clock::now() - *relays_until_) / 4);
}

boost::asio::awaitable<void> notification_relay::run() {
    auto pause = check_pause_min;
    while (!is_closing_) {
        if (notifications_ < notifications_per_check) {
            co_await notified_.wait(deadline_t::max());
            continue;
        }
        try {
            const bool has_relayed = co_await relay_if_contended();
            pause = has_relayed ? check_pause_min : std::min(2 * pause, check_pause_max);
        } catch (const error&) {
            pause = failed_check_pause; // Publishers keep notifying. The poller reports outages.
        }
        notifications_ = 0;
        if (!is_closing_) co_await closing_.wait(clock::now() + pause);
    }
}

boost::asio::awaitable<bool> notification_relay::relay_if_contended() {
    const auto deadline = clock::now() + relay_call_timeout;
    const lease db = co_await pool_.acquire(workload::watch, deadline);
    auto statements = pipeline_of(begin_sql, lock_if_contended, limit_relay_time);
    const auto results = co_await db->exchange(std::move(statements), deadline);
    const bool has_lock = results.at(1).one<bool>();
    bool has_stalled = false;
    for (int slice = 0; has_lock && slice < relay_slices && !has_stalled && !is_closing_; ++slice) {
        has_polled_ = false;
        relays_until_ = clock::now() + relay_slice;
        if (slice == 0) on_start_();
        co_await closing_.wait(*relays_until_);
        // On a full server, for example, the polls can be waiting for this very connection.
        has_stalled = !has_polled_;
    }
    co_await ask(*db, query("COMMIT"), clock::now() + relay_call_timeout);
    if (has_stalled) throw error(errc::busy, "the polls of the relay have stalled");
    co_return has_lock;
}

} // namespace streamld::store::postgres
