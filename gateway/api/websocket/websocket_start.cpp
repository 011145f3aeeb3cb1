#include "api/websocket/websocket_start.hpp"

#include "api/live/pattern_start.hpp"

namespace streamld::api {

boost::asio::awaitable<void> opened_subscription::open(shard_services& shard, wire_format format) {
    if (asked.pattern)
        found_pattern = co_await open_pattern(shard, asked, format);
    else
        found = co_await open_subscription(shard.hub, asked, format);
}

boost::asio::awaitable<websocket_start> open_subscriptions(
    shard_services& shard,
    const access& rights,
    std::vector<subscribe_request> asked,
    wire_format format
) {
    websocket_start start;
    for (subscribe_request& wanted : asked) {
        opened_subscription& one = start.subscriptions.emplace_back(std::move(wanted));
        const subscribe_request& from = one.asked;
        try {
            rights.require(auth::right::subscribe, from.stream);
            rights.require_consumer(from.stream, from.start.consumer);
            co_await one.open(shard, format);
        } catch (const problem& refused) {
            one.fault = refused; // The others may begin all the same.
        } catch (const store::error& refused) {
            one.fault.emplace(refused);
            start.is_store_away = true;
        }
        if (start.is_store_away) break;
    }
    co_return start;
}

wire_format websocket_format(bool is_jsonld, bool is_deflated) noexcept {
    wire_format format;
    format.how = framing::websocket;
    format.is_jsonld = is_jsonld;
    format.is_deflated = is_deflated;
    return format;
}

} // namespace streamld::api
