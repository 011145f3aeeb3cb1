#pragma once
// Lets SQL publishers omit NOTIFY when it limits their rate. A transaction that notifies holds a
// server-wide lock until its commit is durable, so such commits cannot share a disk sync. If
// several sessions wait for that lock, one gateway takes an advisory lock for a second.
// streamld.publish() then omits its notification, and that gateway polls rapidly and notifies the
// others itself. The poller owns the relay, which runs on the engine's loop.

#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

namespace streamld::store::postgres {

class notification_relay {
public:
    using clock = std::chrono::steady_clock;

    /// `on_start` is called whenever publishers stop notifying.
    notification_relay(engine_loop& loop, pool& connections, std::function<void()> on_start)
        : loop_(loop), pool_(connections), on_start_(std::move(on_start)),
          notified_(loop.executor()), closing_(loop.executor()) {}

    void start();
    void close() noexcept;

    void count_notification() noexcept;

    /// The relay keeps its lock only while polls succeed.
    void note_poll() noexcept { has_polled_ = true; }

    /// The longest pause between two polls. It grows gradually after the lock is released, because
    /// a transaction that has omitted its notification can commit later.
    [[nodiscard]] clock::duration poll_pause() const noexcept;

private:
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<bool> relay_if_contended();

    engine_loop& loop_;
    pool& pool_;
    std::function<void()> on_start_;
    signal notified_;
    signal closing_;
    int notifications_ = 0; // Since the last check for contention.
    std::optional<clock::time_point> relays_until_;
    bool has_polled_ = false; // In the current slice of the relay time.
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
