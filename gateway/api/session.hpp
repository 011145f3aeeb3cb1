#pragma once
// One HTTP connection from its first request to its end: read a head, admit it, let its
// handler answer, go on. Runs in the shard's nursery; single thread.

#include "api/exchange/exchange.hpp"
#include "net/http_connection.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace streamld::api {

/// `shard` and `context` outlive every session of the shard.
boost::asio::awaitable<void> run_session(
    boost::asio::ip::tcp::socket socket,
    shard_services& shard,
    const net::connection_context& context
);

} // namespace streamld::api
