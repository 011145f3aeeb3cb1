#pragma once
// Opens the subscriptions in the URL of a WebSocket. That happens before the handshake or the token
// is acknowledged, so the client misses no event that it publishes afterward. Single thread.

#include "api/exchange/access.hpp"
#include "api/http/problem.hpp"
#include "api/read/open_read.hpp"

#include <variant>
#include <vector>

namespace streamld::api {

struct websocket_start {
    std::vector<std::variant<opened_read, problem>> subscriptions;
    bool has_store_failed = false; // For the last subscription. Later ones were not tried.
};

/// `rights` must outlive the call.
boost::asio::awaitable<websocket_start> open_subscriptions(
    shard_services& shard,
    const access& rights,
    std::vector<subscribe_request> requests,
    wire_format format
);

[[nodiscard]] wire_format websocket_format(bool is_jsonld, bool is_deflated) noexcept;

} // namespace streamld::api
