#include "hub/pattern/entry_search.hpp"

#include "hub/pattern/past_heads.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

// For more streams, a scan of the journal is usually cheaper than following each of them.
constexpr std::size_t followed_streams_max = 64;

/// A binary search whose result is between `low` and `high`. It keeps only the events that can
/// still be the earliest, and their `older` is the head of their stream at `low`.
struct entry_search {
    store::log_reader& log;
    const hub_limits& limits;
    journal_position at;
    std::vector<sought_event> events;
    search_timer timer;
    std::int64_t low = 0;
    std::int64_t high = at.place.entry;

    /// Finds on which side of `entry` the result is.
    boost::asio::awaitable<void> probe(std::int64_t entry) {
        std::vector<store::stream_info> past;
        past.reserve(events.size());
        for (const sought_event& event : events)
            past.emplace_back(event.stream).bounds.head = event.sequence;
        at.place.entry = entry;
        co_await rewind_heads(log, limits, at, past, timer);
        std::vector<sought_event> earlier;
        for (std::size_t i = 0; i < events.size(); ++i) {
            if (past[i].bounds.head == events[i].sequence) earlier.push_back(events[i]);
            events[i].older = past[i].bounds.head;
        }
        if (earlier.empty()) {
            low = entry;
        } else {
            high = entry - 1;
            events = std::move(earlier);
        }
    }

    /// An upper bound for the entries of these streams between `low` and the result.
    [[nodiscard]] std::size_t entries_to_pass() const noexcept {
        std::size_t count = 0;
        for (const sought_event& event : events)
            count += static_cast<std::size_t>(event.sequence - 1 - event.older);
        return count;
    }

    /// Reads one page after `low`. That ends the search if it has one of the events.
    boost::asio::awaitable<void> scan() {
        store::journal_request request{.after = low, .entries_max = limits.page_events_max};
        request.prefix = common_prefix(events.front().stream, events.back().stream);
        if (events.size() <= followed_streams_max) {
            request.entries_max = entries_to_pass() + events.size() + 1;
            for (const sought_event& event : events)
                request.wanted_streams.push_back(event.stream);
        }
        timer.check();
        const auto page = co_await log.read_journal(std::move(request), read_deadline(limits));
        const auto found = std::ranges::find_if(page.entries, [this](const auto& entry) {
            const auto event =
                std::ranges::lower_bound(events, entry.stream, {}, &sought_event::stream);
            return event != events.end() && event->stream == entry.stream &&
                   entry.through >= event->sequence;
        });
        if (found != page.entries.end()) high = std::min(high, found->position - 1);
        low = std::min(page.scanned, high);
    }
};

} // namespace

boost::asio::awaitable<std::int64_t>
entry_before(store::log_reader& log, hub_limits limits, entry_request wanted, search_timer timer) {
    constexpr std::int64_t step_growth = 8;
    const std::size_t scanned_max = std::max(limits.page_events_max, 2 * wanted.events.size());
    std::int64_t step = wanted.is_near ? 2 * std::ssize(wanted.events) : wanted.end.place.entry;
    limits.page_events_max *= 2 * sought_pages_max;
    entry_search search{log, limits, std::move(wanted.end), std::move(wanted.events), timer};
    if (wanted.is_near) co_await search.probe(search.high);
    while (search.low < search.high) {
        if (search.entries_to_pass() <= scanned_max) co_await search.scan();
        if (search.low == search.high) break;
        step = std::min(step, (search.high - search.low) / 2);
        co_await search.probe(search.high - step);
        step *= step_growth;
    }
    co_return search.low;
}

} // namespace streamld
