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

boost::asio::awaitable<opened_read>
open_live(exchange& request, const read_start& start, read_kind kind) {
    subscribe_request wanted{
        request.names[0], {store::start_kind::after, start.after}, start.state.bounds.epoch};
    wanted.kind = kind;
    const auto format = read_content(start.state.type).format();
    opened_read opened =
        co_await open_read(request.shard, request.rights, std::move(wanted), format);
    if (const auto& gap = opened.stream.gap) throw lost_place(gap->reason, gap->bounds);
    co_return opened;
}

} // namespace streamld::api::durable
