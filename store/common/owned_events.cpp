#include "store/common/owned_events.hpp"

#include "store/common/attributed.hpp"

#include <algorithm>
#include <iterator>

namespace streamld::store {

std::vector<stream_event> owned_events(const event_page& page, const std::string& stream) {
    std::vector<stream_event> events;
    events.reserve(page.events.size());
    for (const event_view& stored : page.events) {
        const event_view view = as_published(stored);
        stream_event& event = events.emplace_back();
        event.offset = view.offset;
        event.stream = stream;
        if (!view.key.empty()) event.key = view.key;
        event.payload = view.payload;
        event.created_at = view.created_at;
        event.created_at_ms = view.created_at_ms();
        event.is_snapshot = view.is_snapshot;
        event.content_type = view.content_type;
    }
    return events;
}

boost::asio::awaitable<std::vector<stream_event>>
read_owned_events(page_source read, std::string stream, offset_t after, std::size_t limit) {
    std::vector<stream_event> events;
    while (events.size() < limit) {
        read_request request;
        request.stream = stream;
        request.after = after;
        request.events_max = limit - events.size();
        const event_page page = co_await read(std::move(request));
        std::ranges::move(owned_events(page, stream), std::back_inserter(events));
        after = page.scanned;
        if (!page.bounds.exists || after >= page.bounds.head) break;
    }
    co_return events;
}

} // namespace streamld::store
