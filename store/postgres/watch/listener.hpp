#pragma once
// Keeps a connection in LISTEN, and passes the heads in its notifications to the watcher. That
// connection runs nothing else, so it never waits for a lock. LISTEN also succeeds where no
// notification can arrive, as behind a transaction pooler, so the listener regularly sends itself a
// ping. The pings also reveal other gateways, without which the notifier can stay silent. Runs on
// the engine's loop.

#include "store/postgres/watch/poller.hpp"

#include <atomic>
#include <random>

namespace streamld::store::postgres {

class listener {
public:
    listener(const watch_services& engine, const dsn& store, watcher& changes, poller& polls);

    void start();
    void close() noexcept;

    // Any thread.

    [[nodiscard]] bool is_connected() const noexcept { return is_connected_.load(); }

    [[nodiscard]] bool is_receiving() const noexcept { return is_receiving_.load(); }

    [[nodiscard]] std::uint64_t reconnects() const noexcept { return reconnects_.load(); }

private:
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<void> listen();
    boost::asio::awaitable<void> receive_until(deadline_t until);
    boost::asio::awaitable<void> send_ping(std::string nonce);
    void report_missing_ping();

    const watch_services& engine_;
    const dsn address_;
    watcher& changes_;
    poller& polls_;
    std::unique_ptr<connection> db_;
    stalled_logins stalled_;
    const std::string nonce_prefix_ = std::to_string(std::random_device{}()) + '.';
    std::uint64_t pings_ = 0;
    std::string awaited_nonce_; // Empty once the newest ping has arrived.
    signal closing_{engine_.loop.executor()};
    bool has_received_ping_ = false; // On any connection.
    bool is_closing_ = false;
    std::atomic<bool> is_connected_{false};
    std::atomic<bool> is_receiving_{false}; // The last ping has arrived.
    std::atomic<std::uint64_t> reconnects_{0};
};

} // namespace streamld::store::postgres
