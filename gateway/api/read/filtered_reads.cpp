#include "api/read/filtered_reads.hpp"

#include "hub/event_filter.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr std::size_t scanned_events_max = 100'000;
constexpr offset_t scan_step_events = 1024;

void append_copy(store::event_page& page, store::event_view event) {
    const std::size_t size = event.key.size() + event.content_type.size() + event.payload.size();
    char* next = page.more_bytes.emplace_back(std::make_unique<char[]>(size)).get();
    for (std::string_view* field : {&event.key, &event.content_type, &event.payload}) {
        *field = {next, field->copy(next, field->size())};
        next += field->size();
    }
    page.events.push_back(event);
}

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

boost::asio::awaitable<store::event_page> read_view_page(
    hub& shard_hub, store::read_request request, const view_options& view, bool is_table_load
) {
    const std::size_t limit = std::exchange(request.events_max, scan_step_events);
    const read_mode mode = is_table_load         ? read_mode::table
                           : view.is_conflated() ? read_mode::conflated
                                                 : read_mode::all;
    store::event_page result;
    row_numbers rows(shard_hub.limits().row_bytes_max);
    event_filter filter;
    std::size_t bytes = 0;
    for (std::size_t scanned = 0; scanned < scanned_events_max;) {
        const store::event_page page = co_await shard_hub.reads().events(request, mode, &view);
        if (scanned == 0) result.bounds = page.bounds;
        // The next request reports a trim or a restore.
        const bool is_overtaken =
            page.bounds.horizon > std::max(request.after, result.bounds.horizon);
        if (page.bounds.epoch != result.bounds.epoch || is_overtaken ||
            page.bounds.floor() > std::max(request.after, result.bounds.floor()) ||
            page.bounds.purged_through > std::max(request.after, result.bounds.purged_through))
            break;
        filter_batch batch({rows, request.stream, is_table_load}, page.events);
        for (std::size_t i = 0; i < page.events.size(); ++i) {
            const auto event = filter.apply(view, batch, i);
            if (!event) continue;
            append_copy(result, *event);
            result.scanned = event->offset;
            bytes += event->payload.size();
            if (result.events.size() == limit || bytes >= request.bytes_max) co_return result;
        }
        request.after = result.scanned = page.scanned;
        request.through = std::min(request.through, result.bounds.head);
        if (page.events.empty() || request.after >= request.through) break;
        scanned += page.events.size();
    }
    co_return result;
}

} // namespace streamld::api
