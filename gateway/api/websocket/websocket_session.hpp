#pragma once
// Reads the messages of one WebSocket in order (docs/reference/websocket.md), and passes each to
// the part that handles it. Single thread.

#include "api/websocket/websocket_publisher.hpp"
#include "api/websocket/websocket_token.hpp"

namespace streamld::api {

/// What the query of the handshake asks for.
struct websocket_options {
    std::vector<subscribe_request> waiting; // The subscriptions that wait for a token.
    std::string ref_json;
    bool wants_heartbeats = false;
};

class websocket_session {
public:
    websocket_session(websocket_client client, websocket_options options, websocket_start start);
    websocket_session(const websocket_session&) = delete;
    websocket_session& operator=(const websocket_session&) = delete;

    /// Handles the client's messages until the connection ends, and then destroys the session.
    static boost::asio::awaitable<void> run(std::unique_ptr<websocket_session> session);

private:
    boost::asio::awaitable<void> take_message();
    boost::asio::awaitable<void> dispatch(const websocket_message& message);
    boost::asio::awaitable<void> end(std::exception_ptr failure);
    void on_tick(watchdog::clock::time_point now);

    websocket_client client_;
    nursery jobs_;
    websocket_subscriptions subscriptions_;
    websocket_token token_;
    std::unique_ptr<websocket_publisher> publisher_; // Null until the first publish.
    const bool wants_heartbeats_;
    watchdog::clock::time_point heartbeat_at_;
    std::optional<watchdog::clock::time_point> close_at_; // Set during a drain.
    watchdog::member watch_;
};

} // namespace streamld::api
