#include "hub/pattern/journal_slice.hpp"

#include "base/covered_names.hpp"
#include "hub/pattern/slice_events.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

void keep_wanted(std::vector<store::journal_entry>& entries, const slice_request& wanted) {
    const journal_position& from = wanted.from;
    if (!entries.empty() && entries.front().position == from.place.entry)
        entries.front().after = std::max(entries.front().after, from.place.sequence);
    std::erase_if(entries, [&](const store::journal_entry& entry) {
        const bool is_no_news =
            entry.kind == store::journal_kind::deletion && entry.position <= from.began;
        return is_no_news || entry.position > wanted.through || !wanted.is_wanted(entry.stream);
    });
}

} // namespace

journal_slice::piece journal_slice::piece::of(store::journal_entry entry, store::event_page read) {
    const auto page = std::make_shared<const store::event_page>(std::move(read));
    return {std::move(entry), page, page->events};
}

std::size_t journal_slice::mean_event_bytes() const noexcept {
    std::size_t events = 0;
    std::size_t bytes = 0;
    for (const piece& each : pieces) {
        events += each.events.size();
        for (const store::event_view& event : each.events)
            bytes += stored_bytes(event);
    }
    return events == 0 ? 0 : bytes / events;
}

std::size_t events_per_page(const hub_limits& limits, std::size_t event_bytes) noexcept {
    if (event_bytes == 0) return limits.page_events_max;
    return std::min(limits.page_events_max, limits.page_bytes_max * 7 / 8 / event_bytes + 1);
}

std::size_t events_per_page(const hub_limits& limits, const slice_request& wanted) noexcept {
    return events_per_page(limits, wanted.key.empty() ? wanted.event_bytes : 0);
}

store::verdict
judge_position(const journal_position& position, const std::string& epoch, std::int64_t head) {
    if (position.epoch != epoch) return store::verdict::foreign;
    return position.place.entry > head ? store::verdict::ahead : store::verdict::resolvable;
}

boost::asio::awaitable<std::vector<store::journal_entry>> read_entries(
    store::log_reader& log,
    const hub_limits& limits,
    const slice_request& wanted,
    journal_slice& slice
) {
    const journal_place& from = wanted.from.place;
    store::journal_request request;
    request.after = from.is_inside_entry() ? from.entry - 1 : from.entry;
    request.prefix = wanted.prefix;
    const std::vector<name_range> ranges = covered_names(wanted.granted, wanted.prefix, "");
    if (ranges.size() == 1 && ranges.front().is_prefix)
        request.prefix = ranges.front().text;
    else
        for (const name_range& range : ranges)
            (range.is_prefix ? request.wanted_prefixes : request.wanted_streams)
                .push_back(range.text);
    const auto left = std::max<std::int64_t>(wanted.through - request.after, 1);
    request.entries_max = std::min(limits.page_events_max, static_cast<std::size_t>(left));
    if (wanted.from.epoch.empty() || ranges.empty()) request.entries_max = 0;
    // The reader needs the deletions after `began`, so a page without them must end there. For a
    // short range, skipping them is not worth that extra page.
    const bool skips_deletions =
        !wanted.prefetches &&
        std::cmp_greater(wanted.from.began - request.after, limits.page_events_max);
    request.wants_deletions = !skips_deletions;
    request.wants_events = wanted.prefetches;
    auto journal = co_await log.read_journal(std::move(request), read_deadline(limits));
    slice.prefetched = std::move(journal.events);
    if (skips_deletions) {
        journal.scanned = std::min(journal.scanned, wanted.from.began);
        while (!journal.entries.empty() && journal.entries.back().position > journal.scanned)
            journal.entries.pop_back();
    }
    if (ranges.empty()) journal.scanned = journal.head;

    slice.epoch = journal.epoch;
    slice.head = journal.head;
    slice.origins = store::origins_of(journal);
    slice.scanned = std::max(from, journal_place{std::min(journal.scanned, wanted.through)});
    slice.verdict = judge_position(wanted.from, slice.epoch, slice.head);
    if (slice.verdict != store::verdict::resolvable) journal.entries.clear();
    keep_wanted(journal.entries, wanted);
    co_return std::move(journal.entries);
}

boost::asio::awaitable<journal_slice>
read_slice(store::log_reader& log, hub_limits limits, slice_request wanted) {
    limits.page_events_max = events_per_page(limits, wanted);
    journal_slice slice;
    auto entries = co_await read_entries(log, limits, wanted, slice);
    co_await read_pieces(log, limits, std::move(entries), wanted.key, slice);
    co_return slice;
}

} // namespace streamld
