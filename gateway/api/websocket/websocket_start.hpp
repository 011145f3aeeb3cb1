#pragma once
// Opens the subscriptions of a WebSocket. For those in the URL, that happens before the handshake
// or the token is acknowledged, so the client misses no event that it publishes afterward. A long
// search for `last` only begins here, so that it does not delay other messages. Single thread.

#include "api/exchange/access.hpp"
#include "api/http/problem.hpp"
#include "api/read/open_read.hpp"

#include <variant>
#include <vector>

namespace streamld::api {

/// A request stands for a subscription whose `full_search` is not done.
using subscription_start = std::variant<opened_read, subscribe_request>;

struct websocket_start {
    std::vector<std::variant<subscription_start, problem>> subscriptions;
    bool has_store_failed = false; // For the last subscription. Later ones were not tried.
};

/// Searches at most one slice, and can be called again with the request that it returns. It throws
/// like open_read(). In both functions, `rights` must outlive the call.
boost::asio::awaitable<subscription_start> open_subscription(
    shard_services& shard, const access& rights, subscribe_request request, wire_format format
);

boost::asio::awaitable<websocket_start> open_subscriptions(
    shard_services& shard,
    const access& rights,
    std::vector<subscribe_request> requests,
    wire_format format
);

[[nodiscard]] wire_format websocket_format(bool is_jsonld, bool is_deflated) noexcept;

} // namespace streamld::api
