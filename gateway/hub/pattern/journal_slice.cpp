#include "hub/pattern/journal_slice.hpp"

#include "base/covered_names.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace streamld {

namespace {

// A read by key uses an index and omits most events, so one slice covers this many pages.
constexpr std::size_t keyed_slice_pages = 8;
// For a stream with this many entries in a slice, an extra read to find the key is worthwhile.
constexpr std::size_t key_search_entries_min = 8;

bool names_events(const store::journal_entry& entry) {
    return entry.kind == store::journal_kind::events;
}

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

/// For each stream with many entries, a read of the first event that has the key.
std::vector<store::read_request>
key_searches_for(const std::vector<store::journal_entry>& entries, const std::string& key) {
    std::map<std::string_view, std::vector<const store::journal_entry*>> by_stream;
    for (const store::journal_entry& entry : entries)
        if (names_events(entry)) by_stream[entry.stream].push_back(&entry);
    std::vector<store::read_request> searches;
    for (const auto& [stream, own] : by_stream) {
        if (own.size() < key_search_entries_min) continue;
        store::read_request& search = searches.emplace_back();
        search.stream = stream;
        search.key = key;
        search.after = own.front()->after;
        search.through = own.back()->through;
        search.events_max = 1;
    }
    return searches;
}

/// Removes the entries before a stream's first event with the key, unless they need a gap signal.
boost::asio::awaitable<void> skip_to_key(
    store::engine& log,
    std::vector<store::journal_entry>& entries,
    const std::string& key,
    std::size_t bytes_max,
    store::deadline_t deadline
) {
    const auto searches = key_searches_for(entries, key);
    if (searches.empty()) co_return;
    const auto pages = co_await log.read_many(searches, bytes_max, deadline);
    for (std::size_t i = 0; i < pages.size(); ++i) {
        const store::event_page& page = pages[i];
        const auto skipped = page.events.empty() ? page.scanned : page.events.front().offset - 1;
        std::erase_if(entries, [&](const store::journal_entry& entry) {
            return names_events(entry) && entry.stream == searches[i].stream &&
                   entry.epoch == page.bounds.epoch && entry.after >= page.bounds.horizon &&
                   entry.through <= skipped;
        });
    }
}

/// Returns the pages of the entries that name events, up to the first one that is missing.
std::vector<store::event_page>
take_prefetched(journal_slice& slice, const std::vector<store::journal_entry>& entries) {
    std::vector<store::event_page> pages;
    for (const store::journal_entry& entry : entries) {
        if (!names_events(entry)) continue;
        const auto found = slice.prefetched.find(entry.position);
        if (found == slice.prefetched.end()) break;
        pages.push_back(std::move(found->second));
    }
    return pages;
}

/// Puts entries and pages together, up to the first event that was not read.
void join_pieces(
    journal_slice& slice,
    std::vector<store::journal_entry> entries,
    std::vector<store::event_page> pages
) {
    auto next_page = pages.begin();
    // Deleted or restored since: the journal's next reading tells that. The end of such a stream is
    // left out with its events, since it would say that the reader has them all.
    std::set<std::string> gone;
    for (store::journal_entry& entry : entries) {
        if (!names_events(entry)) {
            if (!gone.contains(entry.stream)) slice.pieces.emplace_back().entry = std::move(entry);
            continue;
        }
        if (next_page == pages.end()) {
            slice.scanned = journal_place{entry.position - 1};
            return;
        }
        store::event_page& page = *next_page++;
        if (page.bounds.epoch != entry.epoch) {
            gone.insert(entry.stream);
            slice.is_outdated = true;
            continue;
        }
        const bool is_whole = page.scanned >= std::min(entry.through, page.bounds.head);
        if (!is_whole) slice.scanned = journal_place{entry.position, page.scanned};
        slice.pieces.push_back({std::move(entry), std::move(page)});
        if (!is_whole) return;
    }
}

/// `entries` also has those that a search for a key has skipped.
journal_coverage
coverage_of(const std::vector<store::journal_entry>& entries, const journal_slice& slice) {
    journal_coverage coverage{.has_losses = slice.is_outdated};
    for (const store::journal_entry& entry : entries)
        if (names_events(entry) && entry.position <= slice.scanned.entry)
            coverage.sources.try_emplace(entry.stream, journal_source{entry.epoch, entry.after});
    for (const journal_slice::piece& piece : slice.pieces) {
        coverage.events += piece.page.events.size();
        coverage.has_losses |= names_events(piece.entry) && piece.judge().has_gap();
    }
    return coverage;
}

} // namespace

store::verdict
judge_position(const journal_position& position, const std::string& epoch, std::int64_t head) {
    if (position.epoch != epoch) return store::verdict::foreign;
    return position.place.entry > head ? store::verdict::ahead : store::verdict::resolvable;
}

boost::asio::awaitable<std::vector<store::journal_entry>> read_entries(
    store::engine& log, const hub_limits& limits, const slice_request& wanted, journal_slice& slice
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
    request.entries_max = wanted.from.epoch.empty() || ranges.empty() ? 0 : limits.page_events_max;
    store::journal_page journal;
    if (wanted.prefetches) {
        auto tail = co_await log.follow_journal(std::move(request), read_deadline(limits));
        journal = std::move(tail.page);
        slice.prefetched = std::move(tail.events);
    } else if (std::cmp_greater(wanted.from.began - request.after, limits.page_events_max)) {
        // The reader needs the deletions after `began`, so this page must end there. For a short
        // range, skipping is not worth that extra page.
        journal =
            co_await log.read_journal_without_deletions(std::move(request), read_deadline(limits));
        journal.scanned = std::min(journal.scanned, wanted.from.began);
        while (!journal.entries.empty() && journal.entries.back().position > journal.scanned)
            journal.entries.pop_back();
    } else {
        journal = co_await log.read_journal(std::move(request), read_deadline(limits));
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

std::vector<store::read_request> reads_for(
    const std::vector<store::journal_entry>& entries,
    const std::string& key,
    const hub_limits& limits
) {
    std::vector<store::read_request> reads;
    const std::size_t pages = key.empty() ? 1 : keyed_slice_pages;
    auto room = static_cast<store::offset_t>(pages * limits.page_events_max);
    for (const store::journal_entry& entry : entries) {
        if (room == 0) break;
        if (!names_events(entry)) continue;
        const auto events = std::clamp<store::offset_t>(entry.through - entry.after, 1, room);
        store::read_request& read = reads.emplace_back();
        read.stream = entry.stream;
        read.key = key;
        read.after = entry.after;
        read.through = entry.through;
        read.events_max = static_cast<std::size_t>(events);
        read.bytes_max = limits.page_bytes_max;
        room -= events;
    }
    return reads;
}

boost::asio::awaitable<void> read_pieces(
    store::engine& log,
    const hub_limits& limits,
    std::vector<store::journal_entry> entries,
    std::vector<store::read_request> reads,
    journal_slice& slice
) {
    std::vector<store::event_page> pages = take_prefetched(slice, entries);
    if (pages.size() < reads.size())
        pages =
            co_await log.read_many(std::move(reads), limits.page_bytes_max, read_deadline(limits));
    join_pieces(slice, std::move(entries), std::move(pages));
}

boost::asio::awaitable<journal_slice>
read_slice(store::engine& log, const hub_limits& limits, slice_request wanted) {
    journal_slice slice;
    auto entries = co_await read_entries(log, limits, wanted, slice);
    const auto all_entries = wanted.is_scan ? entries : std::vector<store::journal_entry>();
    if (!wanted.key.empty())
        co_await skip_to_key(
            log, entries, wanted.key, limits.page_bytes_max, read_deadline(limits)
        );
    auto reads = reads_for(entries, wanted.key, limits);
    co_await read_pieces(log, limits, std::move(entries), std::move(reads), slice);
    if (wanted.is_scan)
        slice.coverage = std::make_shared<journal_coverage>(coverage_of(all_entries, slice));
    co_return slice;
}

} // namespace streamld
