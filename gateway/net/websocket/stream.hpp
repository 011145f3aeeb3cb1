#pragma once
// Beast's WebSocket stream on our transport. Only this directory includes it, because it is slow to
// compile.

#include "net/websocket/transport.hpp"

#include <boost/asio/append.hpp>
#include <boost/beast/websocket/stream.hpp>

namespace streamld::net {

/// Beast calls this after the closing handshake. The socket stays open, because replies may still
/// be due; websocket_connection::shutdown() closes it.
template <typename Handler>
void async_teardown(boost::beast::role_type, websocket_transport& transport, Handler handler) {
    boost::asio::post(
        transport.get_executor(),
        boost::asio::append(std::move(handler), boost::system::error_code{})
    );
}

inline void beast_close_socket(websocket_transport& transport) {
    transport.connection().abort();
}

struct websocket_stream : boost::beast::websocket::stream<websocket_transport&> {
    explicit websocket_stream(websocket_transport& transport) : stream(transport) {}
};

} // namespace streamld::net
