#include "hub/pattern/table_slice.hpp"

#include "base/covered_names.hpp"
#include "hub/pattern/past_heads.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

namespace streamld {

namespace {

/// Returns the partly read stream if there is one, or else some of the streams that follow it.
boost::asio::awaitable<std::vector<store::stream_info>> next_table_streams(
    store::log_reader& log,
    const hub_limits& limits,
    const slice_request& wanted,
    search_timer timer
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

/// Reads one page from each of a list of tables, in order. It reads small tables ahead in batches.
class table_pages {
public:
    table_pages(hub& owner, const slice_request& wanted)
        : hub_(owner), limits_(owner.limits()), from_(wanted.from.place),
          selection_(key_selection::of(wanted.view)) {}

    /// Returns the page of the first of the remaining streams.
    boost::asio::awaitable<store::event_page> next(std::span<const store::stream_info> remaining) {
        const store::read_request request = request_for(remaining.front());
        if (request.after == 0 && ahead_.empty()) co_await read_ahead(remaining);
        std::optional<store::event_page> page;
        if (!ahead_.empty()) {
            if (!is_declined(request, ahead_.front())) page = std::move(ahead_.front());
            ahead_.pop_front();
        }
        if (!page) page = co_await hub_.reads.latest().search_and_read(request, false, selection_);
        ++tables_;
        rows_ += page->events.size();
        for (const store::event_view& row : page->events)
            bytes_ += row.payload.size();
        co_return std::move(*page);
    }

    [[nodiscard]] bool is_slice_full() const noexcept {
        return rows_ >= limits_.page_events_max || bytes_ >= limits_.page_bytes_max;
    }

    /// If compaction has passed the head since the load began, it has replaced rows with newer
    /// ones. The table is then complete only at the horizon, and a key can appear a second time.
    [[nodiscard]] static store::offset_t end_of(const store::stream_info& info) noexcept {
        return std::max(info.bounds.head, info.bounds.horizon);
    }

private:
    static constexpr std::size_t first_batch_tables = 16;
    // A lookup of a filter's keys costs about as much as reading this many unwanted rows.
    static constexpr std::size_t filtered_table_keys = 32;

    [[nodiscard]] store::read_request request_for(const store::stream_info& info) const {
        return {
            .stream = info.stream,
            .after = info.stream == from_.table_stream ? from_.sequence : 0,
            .through = end_of(info),
            .events_max = limits_.page_events_max,
            .bytes_max = limits_.page_bytes_max,
            .includes_kept = true,
            .table_keys_max =
                selection_.keys.empty() ? limits_.small_table_keys() : filtered_table_keys,
        };
    }

    /// The average size of the tables so far predicts how many more will fill the slice.
    boost::asio::awaitable<void> read_ahead(std::span<const store::stream_info> remaining) {
        const std::size_t room = limits_.page_events_max - rows_;
        const std::size_t count =
            tables_ == 0 ? first_batch_tables : room * tables_ / std::max(rows_, tables_) + 1;
        std::vector<store::read_request> requests;
        for (const store::stream_info& info : remaining.first(std::min(count, remaining.size())))
            requests.push_back(request_for(info));
        const read_queue::slot engine = co_await hub_.queue.take_slot();
        auto pages = co_await engine->read_many(
            std::move(requests), limits_.page_bytes_max - bytes_, engine.deadline
        );
        std::ranges::move(pages, std::back_inserter(ahead_));
    }

    hub& hub_;
    const hub_limits& limits_;
    const journal_place& from_;
    key_selection selection_;
    std::deque<store::event_page> ahead_;
    std::size_t tables_ = 0;
    std::size_t rows_ = 0;
    std::size_t bytes_ = 0;
};

/// Moves each piece's `after` to its floor if the table has lost no row, so that it has no gap.
boost::asio::awaitable<void>
skip_harmless_floors(hub& owner, const std::string& key, journal_slice& slice) {
    std::vector<store::stream_info> tables;
    for (const journal_slice::piece& piece : slice.pieces)
        if (piece.judge(store::reader_kind::table).has_gap())
            tables.push_back({piece.entry.stream, piece.page->bounds});
    if (tables.empty()) co_return;
    const read_queue::slot slot = co_await owner.queue.take_slot();
    const auto partial = co_await owner.losses.partial_tables(std::move(tables), key);
    for (journal_slice::piece& piece : slice.pieces)
        if (piece.entry.after == 0 && !partial.contains(piece.entry.stream))
            piece.entry.after = piece.page->bounds.floor();
}

} // namespace

boost::asio::awaitable<bool> has_partial_table(hub& owner, slice_request wanted) {
    for (const search_timer total(owner.limits()); !total.has_expired();) {
        const read_queue::slot engine = co_await owner.queue.take_slot();
        const hub_limits remaining = owner.queue.limits_for(engine);
        const search_timer step(remaining);
        auto tables = co_await next_table_streams(*engine, remaining, wanted, step);
        if (tables.empty()) co_return false;
        wanted.from.place.table_stream = tables.back().stream;
        const auto partial = co_await owner.losses.partial_tables(std::move(tables), wanted.key);
        if (!partial.empty()) break;
    }
    co_return true;
}

boost::asio::awaitable<journal_slice> read_table_slice(hub& owner, slice_request wanted) {
    const hub_limits& limits = owner.limits();
    const journal_place& from = wanted.from.place;
    const search_timer timer(limits);
    journal_slice slice{.scanned = from};
    std::vector<store::stream_info> streams;
    {
        const read_queue::slot engine = co_await owner.queue.take_slot();
        const hub_limits remaining = owner.queue.limits_for(engine);
        streams = co_await next_table_streams(*engine, remaining, wanted, timer);
        slice.verdict = co_await rewind_heads(*engine, limits, wanted.from, streams, timer);
    }
    if (slice.verdict != store::verdict::resolvable) co_return slice;
    if (streams.empty()) slice.scanned = {from.entry};

    table_pages pages(owner, wanted);
    for (std::span rest(streams); !rest.empty() && !pages.is_slice_full(); rest = rest.subspan(1)) {
        const store::stream_info& info = rest.front();
        const store::offset_t through = table_pages::end_of(info);
        store::event_page page = co_await pages.next(rest);
        // The stream was deleted or restored. The next slice finds out which.
        if (page.bounds.epoch != info.bounds.epoch) break;
        const bool is_complete = page.scanned >= std::max(through, page.bounds.horizon);
        slice.scanned = {from.entry, is_complete ? store::offset_max : page.scanned, info.stream};
        slice.pieces.push_back(journal_slice::piece::of(
            {.position = from.entry,
             .stream = info.stream,
             .epoch = info.bounds.epoch,
             .after = info.stream == from.table_stream ? from.sequence : 0},
            std::move(page)
        ));
        slice.pieces.back().is_table_load = through == info.bounds.head;
        if (!is_complete || timer.has_expired()) break;
    }
    if (!wanted.from.allows_lost_rows) co_await skip_harmless_floors(owner, wanted.key, slice);
    co_return slice;
}

} // namespace streamld
