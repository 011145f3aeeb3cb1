#include "api/read/filtered_reads.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr offset_t scan_step_events = 1024;

} // namespace

boost::asio::awaitable<store::position> locate_last_matches(
    store::engine& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
) {
    const store::start_point live;
    request.key = view.only_key();
    store::position start = co_await engine.locate(request.stream, live, request.key, deadline);
    const offset_t end = std::min(request.through, start.info.bounds.head);
    std::size_t count = std::exchange(request.events_max, scan_step_events);
    const auto distance = static_cast<offset_t>(view.is_filtered() ? scanned_events_max : count);
    const offset_t lowest = std::min(end, std::max(start.info.bounds.horizon, end - distance));
    start.after = view.is_filtered() ? end : lowest;
    while (count > 0 && start.after > lowest) {
        request.through = start.after;
        request.after = start.after = std::max(lowest, start.after - scan_step_events);
        std::vector<offset_t> matches;
        while (request.after < request.through) {
            const store::event_page page = co_await engine.read(request, deadline);
            for (const store::event_view& event : page.events)
                if (view.matches(event)) matches.push_back(event.offset);
            if (page.events.empty()) break;
            request.after = page.scanned;
        }
        if (matches.size() >= count) start.after = matches[matches.size() - count] - 1;
        count -= std::min(count, matches.size());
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
