#pragma once
// Accepts on one shard. Shards share a port by SO_REUSEPORT, and any other listening socket by a
// descriptor each; a port that another process has is refused all the same. Backs off on EMFILE and
// ENFILE instead of spinning (one log line a minute). Single thread.
//
// Asio's type says TCP, but nothing that is asked of a connection depends on it: those of a Unix
// socket are served as the others are.

#include "metrics/probes.hpp"
#include "net/connection_gate.hpp"
#include "net/listen_address.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>

namespace streamld::net {

/// Throws boost::system::system_error if another process listens there, since two gateways on one
/// port would split the clients between them, or if the address is not ours. Port 0 is replaced by
/// a free one.
[[nodiscard]] boost::asio::ip::tcp::endpoint claim_endpoint(boost::asio::ip::tcp::endpoint wanted);

class listener {
public:
    /// Binds with SO_REUSEPORT and listens. Throws boost::system::system_error.
    listener(
        boost::asio::io_context& loop,
        const boost::asio::ip::tcp::endpoint& at,
        const connection_gate& gate,
        probes& counters
    );
    /// The same, or accepts from `at.descriptor`, beside other shards; that stays the caller's.
    listener(
        boost::asio::io_context& loop,
        const listen_address& at,
        const connection_gate& gate,
        probes& counters
    );

    /// Makes new connections start with a small receive buffer, which the kernel enlarges only
    /// while the gateway reads. A crowd of uploads could otherwise fill a memory limit with socket
    /// buffers before the gateway has seen it. A small buffer costs an upload more round trips, so
    /// its size follows the budget. With a large budget, or before Linux 5.14, this does nothing.
    void limit_initial_window(std::size_t memory_budget_bytes) noexcept;

    using handler = std::function<void(boost::asio::ip::tcp::socket)>;

    /// Accepts until stop(). While the gate has no room new ones wait in the backlog.
    boost::asio::awaitable<void> run(handler accepted);

    /// Clients that have connected by then are still handed over; those of an inherited socket wait
    /// for the next process.
    void stop();

    [[nodiscard]] boost::asio::ip::tcp::endpoint local_endpoint() const {
        return acceptor_.local_endpoint();
    }

private:
    void listen_on(const boost::asio::ip::tcp::endpoint& at);
    boost::asio::awaitable<void> pause(std::chrono::microseconds time);
    void tell_of_failure(const boost::system::error_code& ec);
    void hand_over(const handler& accepted, boost::asio::ip::tcp::socket socket);
    void take_last(const handler& accepted);

    boost::asio::ip::tcp::acceptor acceptor_;
    boost::asio::steady_timer pause_;
    const connection_gate& gate_;
    probes& probes_;
    std::chrono::steady_clock::time_point told_at_{};
    bool is_stopping_ = false;
    bool is_inherited_ = false;
};

} // namespace streamld::net
