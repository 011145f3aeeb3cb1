#include "hub/stream/newest_rows.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld {

namespace {

using store::offset_t;

constexpr std::size_t recent_events_max = 16'384;
constexpr std::size_t depth_growth = 8;

struct row_search {
    latest_reads& reads;
    const hub_limits& limits;
    const store::stream_info& table;
    const view_options& view;
    std::size_t depth = 0; // The number of events that the next index passes.
    store::deadline_t deadline = read_deadline(limits);

    [[nodiscard]] store::read_request request_after(offset_t after) const {
        if (std::chrono::steady_clock::now() >= deadline)
            throw store::error(store::errc::busy, "the search took too long");
        return {.stream = table.stream, .after = after, .through = table.bounds.head};
    }

    /// Returns an index that has the rows up to `end`, or null if the epoch has changed.
    boost::asio::awaitable<latest_reads::index_ptr> next_index(offset_t end) {
        const bool is_recent = depth <= recent_events_max && view.keys.empty();
        std::size_t recent = is_recent ? std::exchange(depth, depth * depth_growth) : 0;
        for (offset_t after = table.bounds.floor();; recent = 0) {
            auto search = reads.index_of(request_after(after), key_selection::of(&view), recent);
            latest_reads::index_ptr index = co_await std::move(search);
            if (index->bounds.epoch != table.bounds.epoch) co_return nullptr;
            // The index of a huge table has only its oldest rows.
            if (index->scanned >= end) co_return index;
            after = index->scanned;
        }
    }

    /// Returns the matching rows after `after`, up to `end`. They are among the next `rows` ones.
    boost::asio::awaitable<std::vector<offset_t>>
    read_matches(offset_t after, offset_t end, std::size_t rows) {
        std::vector<offset_t> matches;
        while (after < end) {
            store::read_request request = request_after(after);
            request.events_max = rows;
            request.bytes_max = limits.page_bytes_max;
            auto reading =
                reads.search_and_read(std::move(request), false, key_selection::of(&view));
            const store::event_page page = co_await std::move(reading);
            for (const store::event_view& row : page.events)
                if (row.offset <= end && !is_tombstone(row) && view.matches(row))
                    matches.push_back(row.offset);
            if (page.scanned <= std::exchange(after, page.scanned)) break;
        }
        co_return matches;
    }
};

} // namespace

boost::asio::awaitable<newest_rows> find_newest_rows(
    latest_reads& reads,
    const hub_limits& limits,
    store::stream_info table,
    view_options view,
    std::size_t count
) {
    const offset_t floor = table.bounds.floor();
    row_search search{reads, limits, table, view, count + count / 2 + 16};
    latest_reads::index_ptr index;
    newest_rows found{table.bounds.head};
    offset_t end = table.bounds.head; // The rows after it have been counted.
    for (std::size_t rows = count; found.count < count && end > floor; rows *= 2) {
        while (!index || end <= index->after) {
            index = co_await search.next_index(end);
            // The reader gets a gap, because it has the previous epoch.
            if (!index) co_return found;
        }
        rows = std::min(rows, limits.page_events_max);
        const offset_t after =
            std::max({index->offsets.before_last(end, rows), index->after, floor});
        const std::vector<offset_t> matches = co_await search.read_matches(after, end, rows);
        const std::size_t taken = std::min(matches.size(), count - found.count);
        if (taken > 0) found = {matches[matches.size() - taken] - 1, found.count + taken};
        end = after;
    }
    co_return found;
}

} // namespace streamld
