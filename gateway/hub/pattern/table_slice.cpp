#include "hub/pattern/table_slice.hpp"

#include "base/covered_names.hpp"
#include "hub/pattern/past_heads.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld {

namespace {

/// Returns the partly read stream if there is one, or else some of the streams that follow it.
boost::asio::awaitable<std::vector<store::stream_info>> next_table_streams(
    store::engine& log, const hub_limits& limits, const slice_request& wanted, search_timer timer
) {
    std::string after = wanted.from.place.table_stream.value_or("");
    std::vector<store::stream_info> streams;
    if (wanted.from.place.is_inside_entry() && wanted.is_wanted(after)) {
        auto info = co_await log.info(after, read_deadline(limits));
        if (info) streams.push_back(std::move(*info));
    }
    const std::vector<name_range> ranges = covered_names(wanted.granted, wanted.prefix, after);
    for (auto range = ranges.begin(); streams.empty() && range != ranges.end();) {
        timer.check();
        if (range->is_prefix) {
            streams = co_await log.streams(
                range->text, after, limits.page_events_max, read_deadline(limits)
            );
            if (streams.empty()) ++range;
        } else {
            std::vector<std::string> names;
            for (; range != ranges.end() && !range->is_prefix &&
                   names.size() < limits.page_events_max;
                 ++range)
                names.push_back(range->text);
            streams = co_await log.named_streams(std::move(names), read_deadline(limits));
        }
        if (!streams.empty()) after = streams.back().stream;
        std::erase_if(streams, [&](const auto& info) { return !wanted.is_wanted(info.stream); });
    }
    co_return streams;
}

} // namespace

boost::asio::awaitable<journal_slice> read_table_slice(
    store::engine& log, shared_reads& reads, const hub_limits& limits, slice_request wanted
) {
    const journal_place& from = wanted.from.place;
    const search_timer timer(limits);
    journal_slice slice{.scanned = from};
    std::vector<store::stream_info> streams;
    {
        const shared_reads::slot slot = co_await reads.take_slot();
        streams = co_await next_table_streams(log, limits, wanted, timer);
        slice.verdict = co_await rewind_heads(log, limits, wanted.from, streams, timer);
    }
    if (slice.verdict != store::verdict::resolvable) co_return slice;
    if (streams.empty()) slice.scanned = {from.entry};

    std::size_t rows = 0;
    std::size_t bytes = 0;
    for (const store::stream_info& info : streams) {
        if (rows >= limits.page_events_max || bytes >= limits.page_bytes_max) break;
        // If compaction has passed the head since the load began, it has replaced rows with newer
        // ones. The table is then complete only at the horizon, and a key can appear a second time.
        const store::offset_t through = std::max(info.bounds.head, info.bounds.horizon);
        store::read_request request{
            .stream = info.stream,
            .after = info.stream == from.table_stream ? from.sequence : 0,
            .through = through,
            .events_max = limits.page_events_max,
            .bytes_max = limits.page_bytes_max,
        };
        store::event_page page =
            co_await reads.events(std::move(request), read_mode::table, wanted.view);
        // The stream was deleted or restored. The next slice finds out which.
        if (page.bounds.epoch != info.bounds.epoch) break;
        rows += page.events.size();
        for (const store::event_view& row : page.events)
            bytes += row.payload.size();
        const bool is_complete = page.scanned >= std::max(through, page.bounds.horizon);
        slice.scanned = {from.entry, is_complete ? store::offset_max : page.scanned, info.stream};
        slice.pieces.push_back(
            {{.position = from.entry, .stream = info.stream, .epoch = info.bounds.epoch},
             std::move(page),
             through == info.bounds.head}
        );
        if (!is_complete || timer.has_expired()) break;
    }
    co_return slice;
}

} // namespace streamld
