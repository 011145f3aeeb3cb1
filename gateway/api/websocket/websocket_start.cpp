#include "api/websocket/websocket_start.hpp"

#include "api/read/last_search.hpp"

namespace streamld::api {

boost::asio::awaitable<subscription_start> open_subscription(
    shard_services& shard, const access& rights, subscribe_request request, wire_format format
) {
    if (!request.full_search) search_to_end(request);
    if (request.full_search) {
        co_await search_one_slice(shard, rights, request, format);
        if (!request.full_search->is_done()) co_return request;
    }
    co_return co_await open_read(shard, rights, std::move(request), format);
}

boost::asio::awaitable<websocket_start> open_subscriptions(
    shard_services& shard,
    const access& rights,
    std::vector<subscribe_request> requests,
    wire_format format
) {
    websocket_start start;
    for (subscribe_request& request : requests) {
        try {
            subscription_start opened =
                co_await open_subscription(shard, rights, std::move(request), format);
            start.subscriptions.emplace_back(std::move(opened));
        } catch (const problem& rejection) {
            start.subscriptions.emplace_back(rejection);
            start.has_store_failed = rejection.which() == kind::store_unavailable;
        } catch (const store::error& failure) {
            start.subscriptions.emplace_back(problem(failure));
            start.has_store_failed = true;
        }
        if (start.has_store_failed) break;
    }
    co_return start;
}

wire_format websocket_format(bool is_jsonld, bool is_deflated) noexcept {
    return {
        is_deflated ? framing::websocket_deflate : framing::websocket,
        is_jsonld ? frame_content::jsonld : frame_content::envelope};
}

} // namespace streamld::api
