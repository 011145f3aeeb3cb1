#pragma once
// One core's worth of gateway: a loop on a thread of its own, its listener, its sessions, its hub.
// Shards share the engine, the fanout and immutable frames, and talk by posting. Built and
// destroyed by the app; everything else is this thread's.

#include "api/services/services.hpp"
#include "config/config.hpp"
#include "net/listener.hpp"
#include "net/sender.hpp"
#include "net/wire.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include <chrono>
#include <list>
#include <optional>
#include <thread>
#include <vector>

namespace streamld::app {

class shard {
public:
    /// Without `identity`, the ports serve plain HTTP.
    shard(const config& settings, api::shared_services& shared, const net::tls_identity* identity);
    ~shard(); // The thread has ended.
    shard(const shard&) = delete;
    shard& operator=(const shard&) = delete;

    /// At all of them; throws boost::system::system_error. Before start().
    void listen(const std::vector<net::listen_address>& at);
    void start();

    // Called through co_spawn or post on loop().

    /// After a reload. What is copied when a connection or stream begins counts for later ones.
    void take_settings(const config& changed);

    // The drain, step by step; drain.cpp has the order and the reasons. Called on loop(), too.

    /// Readers are asked to leave.
    void dismiss_readers();
    /// Returns when the last session has ended, or at `deadline`.
    boost::asio::awaitable<void> wait_for_sessions(std::chrono::steady_clock::time_point deadline);
    /// No further request is waited for. One that comes all the same is answered, and is its
    /// connection's last.
    boost::asio::awaitable<void> close_idle_connections();
    /// No new connection is accepted.
    boost::asio::awaitable<void> stop_listening();
    /// Ends the sessions that are left, in the middle of what they do.
    boost::asio::awaitable<void> cut_off_sessions();
    /// Ends every job; the loop then runs dry. After the sessions of all shards, since they ask
    /// each other.
    boost::asio::awaitable<void> stop_loop();
    /// From outside: returns when the loop has run dry.
    void join_thread();

    [[nodiscard]] boost::asio::io_context& loop() noexcept { return loop_; }

    [[nodiscard]] const probes& counters() const noexcept { return services_.counters; }

private:
    void accept_from(net::listener& door, const net::connection_context& context);

    net::connection_limits connection_limits_;
    boost::asio::io_context loop_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    api::shard_services services_;
    net::sender sender_; // The sessions that use it end before the shard is destroyed.
    nursery acceptor_jobs_;
    net::connection_context plain_context_; // Of Unix sockets, which a proxy or a tool asks.
    net::connection_context port_context_;
    watchdog::member cache_expiry_;
    watchdog crowd_clock_;
    std::optional<watchdog::member> room_maker_; // While there are too many connections.
    watchdog::member crowd_watch_;
    std::list<net::listener> plain_listeners_;
    std::list<net::listener> port_listeners_;
    std::thread thread_;
};

} // namespace streamld::app
