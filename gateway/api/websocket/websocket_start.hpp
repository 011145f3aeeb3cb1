#pragma once
// The subscriptions that the query of a WebSocket's handshake asks for. They are opened before the
// client hears that it is connected (or that its token is accepted): so it misses nothing that is
// published behind that answer. Single thread.

#include "api/exchange/access.hpp"
#include "api/http/problem.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"
#include "hub/hub.hpp"
#include "hub/pattern/pattern_feeds.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace streamld::api {

/// Where a subscription begins, or why it does not.
struct opened_subscription {
    subscribe_request asked;
    opening found;
    pattern_opening found_pattern; // In its place, where a pattern is asked for.
    std::optional<problem> fault;  // Then nothing was found.

    explicit opened_subscription(subscribe_request wanted) : asked(std::move(wanted)) {}

    /// Throws store::error.
    boost::asio::awaitable<void> open(shard_services& shard, wire_format format);
};

struct websocket_start {
    std::vector<opened_subscription> subscriptions;
    bool is_store_away = false; // The last one met it; those behind it were not tried.
};

/// `rights` must outlive the call.
boost::asio::awaitable<websocket_start> open_subscriptions(
    shard_services& shard,
    const access& rights,
    std::vector<subscribe_request> asked,
    wire_format format
);

/// How a WebSocket's events are encoded.
[[nodiscard]] wire_format websocket_format(bool is_jsonld, bool is_deflated) noexcept;

} // namespace streamld::api
