#include "hub/pattern/pattern_start.hpp"

#include "base/covered_names.hpp"
#include "hub/pattern/entry_search.hpp"

#include <algorithm>
#include <deque>
#include <span>
#include <utility>
#include <vector>

namespace streamld {

namespace {

struct last_events {
    std::deque<journal_place> places; // Each directly precedes its event.
    std::size_t searched_items = 0;
    store::omissions lost; // Removed events that could be among the last ones.
};

/// Finds the last `count` matching events up to the entry `wanted.through`.
boost::asio::awaitable<last_events> find_last(
    store::log_reader& log,
    const hub_limits& limits,
    slice_request wanted,
    const view_options& view,
    std::size_t count
) {
    last_events found;
    std::size_t matches_after_loss = 0;
    const journal_place end{wanted.through};
    while (wanted.from.place < end) {
        const journal_slice slice = co_await read_slice(log, limits, wanted);
        if (slice.verdict != store::verdict::resolvable) break;
        for (const journal_slice::piece& piece : slice.pieces) {
            found.searched_items += piece.events.size();
            if (const auto lost = piece.judge().omitted; !lost.empty()) {
                found.lost.add(lost);
                matches_after_loss = 0;
            }
            for (const store::event_view& event : piece.events) {
                if (!view.matches(event)) continue;
                if (++matches_after_loss == count) found.lost = {};
                found.places.push_back({piece.entry.position, event.offset - 1});
                if (found.places.size() > count) found.places.pop_front();
            }
        }
        wanted.from.place = slice.scanned;
        wanted.event_bytes = slice.mean_event_bytes();
    }
    co_return found;
}

struct moment_search {
    store::log_reader& log;
    const hub_limits& limits;
    const loss_lookup& losses;
    slice_request wanted; // `from` moves back.
    std::int64_t moment = 0;
    search_timer timer{limits};
    read_notice notice = {};
    bool has_searched = false;

    boost::asio::awaitable<void> add_losses(const store::position& first) {
        const store::start_point start{store::start_kind::moment, moment};
        const std::string any_key;
        const bool is_cut = co_await losses.reaches_horizon(first, start, any_key);
        if (!is_cut) co_return;
        timer.check();
        const auto lost = co_await losses.lost_events(first.info.stream, first.info.bounds);
        notice.add(lost);
    }

    /// Moves `wanted.from` back until it precedes these streams' events since the moment.
    boost::asio::awaitable<void> rewind(std::vector<store::stream_info> streams) {
        std::erase_if(streams, [this](const store::stream_info& info) {
            return info.last_event_at < moment / 1000 || !wanted.is_wanted(info.stream);
        });
        // The search for one stream is cheap. It often reaches entry 0, and otherwise ends near the
        // result for all of them.
        const std::span all(streams);
        const std::size_t alone = has_searched ? 0 : std::min<std::size_t>(all.size(), 1);
        co_await rewind_together(all.first(alone));
        co_await rewind_together(all.subspan(alone));
    }

    boost::asio::awaitable<void> rewind_together(std::span<const store::stream_info> streams) {
        if (streams.empty() || wanted.from.place.entry == 0) co_return;
        timer.check();
        std::vector<std::string> names(streams.size());
        std::ranges::transform(streams, names.begin(), &store::stream_info::stream);
        const auto found = co_await log.find_moments(
            std::move(names), std::vector(1, moment), read_deadline(limits)
        );
        entry_request search{.end = wanted.from, .is_near = has_searched};
        for (std::size_t i = 0; i < streams.size(); ++i) {
            if (!found[i].bounds.exists) continue;
            store::position first{streams[i], found[i].offsets.front() - 1};
            const store::stream_bounds& bounds = first.info.bounds = found[i].bounds;
            if (notice.empty()) co_await add_losses(first);
            if (first.after < bounds.head)
                search.events.push_back({streams[i].stream, first.after + 1, bounds.horizon});
        }
        if (search.events.empty()) co_return;
        has_searched = true;
        wanted.from.place.entry = co_await entry_before(log, limits, std::move(search), timer);
    }
};

} // namespace

// The journal can only be read forward, so the search steps back in ranges that fit one page.
boost::asio::awaitable<located_start> locate_last(
    store::log_reader& log,
    const hub_limits& limits,
    slice_request wanted,
    const view_options& view,
    search_cursor search
) {
    const search_timer timer(limits);
    auto count = static_cast<std::size_t>(search.count);
    wanted.through = std::min(wanted.from.place.entry, search.through);
    located_start start{{wanted.through}};
    std::size_t searched_items = 0;
    // Trimmed and deleted streams leave long empty ranges, which the search crosses in few steps.
    std::int64_t growth_if_empty = 64;
    std::int64_t width = search.step_entries;
    while (count > 0 && wanted.through > search.stop_after && searched_items < scanned_events_max) {
        width = std::min(width, wanted.through - search.stop_after);
        wanted.from.place.entry = wanted.through - width;
        timer.check();
        journal_slice probe;
        const auto entries = co_await read_entries(log, limits, wanted, probe);
        if (probe.verdict != store::verdict::resolvable) break;
        if (probe.scanned.entry < wanted.through && width > 1) {
            width /= 2;
            growth_if_empty = 2;
            continue;
        }
        last_events found;
        if (!entries.empty()) found = co_await find_last(log, limits, wanted, view, count);
        if (!found.places.empty()) start.place = found.places.front();
        start.notice.add(found.lost);
        count -= found.places.size();
        searched_items += std::max(found.searched_items, entries.size());
        wanted.through = wanted.from.place.entry;
        if (entries.size() <= limits.page_events_max / 2)
            width *= entries.empty() ? growth_if_empty : 2;
        if (std::chrono::steady_clock::now() >= search.stop_at) break;
    }
    if (count > 0 && wanted.through > 0)
        start.notice.stop_search(
            {.count = static_cast<store::offset_t>(count),
             .through = wanted.through,
             .step_entries = width}
        );
    co_return start;
}

boost::asio::awaitable<located_start>
locate_since(store::log_reader& log, const hub& owner, slice_request wanted, std::int64_t moment) {
    const hub_limits& limits = owner.limits();
    moment_search search{log, limits, owner.losses, wanted, moment};
    const journal_place& start = search.wanted.from.place;
    std::vector<std::string> names;
    for (const name_range& range : covered_names(wanted.granted, wanted.prefix, "")) {
        if (!range.is_prefix) names.push_back(range.text);
        std::size_t limit = limits.page_events_max;
        for (std::string after; range.is_prefix && start.entry > 0;) {
            search.timer.check();
            auto streams = co_await log.streams(range.text, after, limit, read_deadline(limits));
            const bool is_last = streams.size() < limit;
            if (!is_last) after = streams.back().stream;
            co_await search.rewind(std::move(streams));
            if (is_last) break;
            limit = sought_pages_max * limits.page_events_max;
        }
    }
    if (!names.empty()) {
        auto streams = co_await log.named_streams(std::move(names), read_deadline(limits));
        co_await search.rewind(std::move(streams));
    }
    co_return located_start{start, search.notice};
}

} // namespace streamld
