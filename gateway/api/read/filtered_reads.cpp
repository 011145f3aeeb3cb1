#include "api/read/filtered_reads.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr offset_t scan_step_events = 1024;

} // namespace

boost::asio::awaitable<last_matches> locate_last_matches(
    hub& shard_hub, const std::string& stream, const view_options& view, search_cursor search
) {
    // Each step takes its own slot, so that long searches take turns with other reads.
    read_queue& queue = shard_hub.queue;
    const auto deadline = queue.deadline();
    const store::start_point live;
    store::read_request request{
        .stream = stream, .events_max = scan_step_events, .key = view.only_key()};
    const store::position current =
        co_await queue.run(deadline, &store::engine::locate, stream, live, request.key);
    const store::stream_bounds& bounds = current.info.bounds;
    const offset_t end = std::min(search.through, bounds.head);
    auto count = static_cast<std::size_t>(search.count);
    const auto distance = static_cast<offset_t>(view.is_filtered() ? scanned_events_max : count);
    const offset_t lowest = std::min(end, std::max(bounds.horizon, end - distance));
    last_matches start{view.is_filtered() ? end : lowest, bounds.head};
    while (count > 0 && start.after > lowest) {
        request.through = start.after;
        request.after = start.after = std::max(lowest, start.after - scan_step_events);
        std::vector<offset_t> matches;
        while (request.after < request.through) {
            const auto page = co_await queue.run(deadline, &store::engine::read, request);
            for (const store::event_view& event : page.events)
                if (view.matches(event)) matches.push_back(event.offset);
            if (page.events.empty()) break;
            request.after = page.scanned;
        }
        if (matches.size() >= count) start.after = matches[matches.size() - count] - 1;
        count -= std::min(count, matches.size());
    }
    if (count == 0) co_return start;
    if (lowest <= bounds.horizon) {
        const offset_t wanted = view.is_filtered() ? 0 : std::max<offset_t>(end - distance, 0);
        const read_queue::slot slot = co_await queue.take_slot(deadline);
        const auto lost = co_await shard_hub.losses.lost_events(stream, bounds, wanted, end);
        start.notice.add(lost);
    } else if (view.is_filtered()) {
        start.notice.stop_search({static_cast<offset_t>(count), lowest});
    }
    co_return start;
}

boost::asio::awaitable<bool> may_have_matches(
    store::engine& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
) {
    request.key = view.only_key();
    request.events_max = scan_step_events;
    const auto is_sent = [&view](const store::event_view& event) {
        return view.sends_removals ? view.matches_key(event.key) : view.matches(event);
    };
    for (std::size_t count = 0; request.after < request.through && count < scanned_events_max;) {
        const store::event_page page = co_await engine.read(request, deadline);
        const bool is_intact = page.bounds.exists && page.bounds.horizon <= request.after;
        if (!is_intact || page.scanned <= request.after ||
            std::ranges::any_of(page.events, is_sent))
            co_return true;
        count += page.events.size();
        request.after = page.scanned;
    }
    co_return request.after < request.through;
}

} // namespace streamld::api
