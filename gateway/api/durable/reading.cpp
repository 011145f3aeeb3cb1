#include "api/durable/reading.hpp"

#include <utility>

namespace streamld::api::durable {

std::optional<std::chrono::milliseconds> read_start::stay_max() const {
    if (!state.ttl) return std::nullopt;
    return std::chrono::milliseconds(std::chrono::seconds(*state.ttl)) / 2;
}

problem lost_place(store::verdict why, const store::stream_bounds& bounds) {
    if (!bounds.exists) return no_such_stream();
    const std::string reason =
        why == store::verdict::trimmed
            ? "the events after this offset were trimmed"
            : "this offset does not belong to the stream, which may have been deleted or restored";
    return {kind::event_gone, reason + "; use offset=-1 to read from the oldest available event"};
}

boost::asio::awaitable<opening> open_live(exchange& request, const read_start& start) {
    store::start_point point;
    point.kind = store::start_kind::after;
    point.value = start.after;
    const auto format = read_content(start.state.type).format();
    opening found = co_await request.shard.hub.open(
        request.names[0], point, start.state.bounds.epoch, std::string(), format
    );
    if (found.gap) throw lost_place(found.gap->reason, found.gap->bounds);
    co_return found;
}

} // namespace streamld::api::durable
