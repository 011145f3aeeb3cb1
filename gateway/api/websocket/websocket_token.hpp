#pragma once
// The lifetime of a WebSocket's token: the wait for the first one, its replacement, and its end.
// Single thread.

#include "api/websocket/websocket_subscriptions.hpp"

namespace streamld::api {

class websocket_token {
public:
    /// The subscriptions in `waiting` begin with the first token.
    websocket_token(
        websocket_client& client,
        websocket_subscriptions& subscriptions,
        std::vector<subscribe_request> waiting
    );

    /// An open gateway ignores the token. Throws problem.
    boost::asio::awaitable<void> authenticate(const websocket_message& message);

    /// Closes the connection if no token has arrived in time, or if the token is no longer valid.
    void check(watchdog::clock::time_point now);

    void close_for_missing_token();

private:
    void update_message_limit();

    websocket_client& client_;
    websocket_subscriptions& subscriptions_;
    std::vector<subscribe_request> waiting_;
};

} // namespace streamld::api
