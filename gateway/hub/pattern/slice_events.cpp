#include "hub/pattern/slice_events.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

namespace streamld {

namespace {

using entry_list = std::vector<store::journal_entry>;

// A read by key uses an index and omits most events, so one slice can have this many pages.
constexpr std::size_t keyed_slice_pages = 8;
constexpr std::size_t entry_reads_max = 4096;

struct read_plan {
    std::vector<store::read_request> reads;
    std::vector<std::size_t> read_of; // For each of the first entries that name events.
};

/// A stream's entries name consecutive events, even if those of other streams lie between them.
read_plan plan_reads(
    const entry_list& entries, const std::string& key, const hub_limits& limits, bool merges
) {
    const std::size_t events_max = limits.page_events_max * (key.empty() ? 1 : keyed_slice_pages);
    const bool covers_all = merges && !key.empty();
    read_plan plan;
    boost::unordered_flat_map<std::string_view, std::size_t> last_reads;
    std::size_t total = 0;
    for (const store::journal_entry& entry : entries) {
        if (total >= events_max && !covers_all) break;
        if (!merges && plan.reads.size() == entry_reads_max) break;
        if (entry.kind != store::journal_kind::events) continue;
        const auto after = std::min(entry.after, entry.through);
        std::size_t& index = last_reads.try_emplace(entry.stream, plan.reads.size()).first->second;
        if (!merges || index == plan.reads.size() || plan.reads[index].through != after) {
            index = plan.reads.size();
            plan.reads.push_back({entry.stream, after, after, 0, limits.page_bytes_max, key});
        }
        const auto named = static_cast<std::size_t>(entry.through - after);
        const auto events =
            std::clamp<std::size_t>(named, 1, events_max - (covers_all ? 0 : total));
        plan.reads[index].through = entry.through;
        plan.reads[index].events_max += events;
        plan.read_of.push_back(index);
        total += events;
    }
    if (total > events_max)
        for (store::read_request& read : plan.reads)
            read.events_max = read.events_max * events_max / total + 1;
    return plan;
}

std::vector<std::size_t> one_read_each(std::size_t count) {
    std::vector<std::size_t> read_of(count);
    std::iota(read_of.begin(), read_of.end(), 0);
    return read_of;
}

bool has_whole_entry(const store::event_page& page, const store::journal_entry& entry) {
    return page.bounds.epoch != entry.epoch ||
           page.scanned >= std::min(entry.through, page.bounds.head);
}

std::span<const store::event_view>
events_of(const store::event_page& page, const store::journal_entry& entry) {
    const auto first_after = [&page](store::offset_t offset) {
        return std::ranges::upper_bound(page.events, offset, {}, &store::event_view::offset);
    };
    return {first_after(std::min(entry.after, entry.through)), first_after(entry.through)};
}

/// True if a limit has ended one read so early that the slice could not use most of the others.
bool is_mostly_wasted(
    const entry_list& entries,
    const std::vector<std::size_t>& read_of,
    const std::vector<store::event_page>& pages
) {
    std::size_t read = 0;
    for (const store::event_page& page : pages)
        read += page.events.size();
    std::size_t used = 0;
    auto index = read_of.begin();
    for (const store::journal_entry& entry : entries) {
        if (entry.kind != store::journal_kind::events) continue;
        if (2 * used >= read || index == read_of.end() || *index >= pages.size()) break;
        used += events_of(pages[*index], entry).size();
        if (!has_whole_entry(pages[*index++], entry)) break;
    }
    return 2 * used < read;
}

void join_pieces(
    journal_slice& slice,
    entry_list entries,
    const std::vector<std::size_t>& read_of,
    std::vector<store::event_page> read
) {
    const auto pages = std::make_shared<const std::vector<store::event_page>>(std::move(read));
    slice.reads = pages->size();
    slice.pieces.reserve(read_of.size());
    auto index = read_of.begin();
    // The next read of the journal reports that these streams were deleted or restored. Their ends
    // are omitted with their events, because an end would say that the reader has them all.
    std::set<std::string> gone;
    for (store::journal_entry& entry : entries) {
        if (entry.kind != store::journal_kind::events) {
            if (!gone.contains(entry.stream)) slice.pieces.push_back({std::move(entry)});
            continue;
        }
        const bool is_read = index != read_of.end() && *index < pages->size();
        const store::event_page* const page = is_read ? &(*pages)[*index++] : nullptr;
        const bool is_whole = is_read && has_whole_entry(*page, entry);
        if (!is_read || (!is_whole && page->scanned <= entry.after)) {
            slice.scanned = journal_place{entry.position - 1};
            return;
        }
        if (page->bounds.epoch != entry.epoch) {
            gone.insert(entry.stream);
            slice.is_outdated = true;
            continue;
        }
        if (!is_whole) slice.scanned = journal_place{entry.position, page->scanned};
        const auto events = events_of(*page, entry);
        slice.pieces.push_back({std::move(entry), {pages, page}, events});
        if (!is_whole) return;
    }
}

/// Returns the pages of the entries that name events, up to the first one that is missing.
std::vector<store::event_page> take_prefetched(journal_slice& slice, const entry_list& entries) {
    std::vector<store::event_page> pages;
    for (const store::journal_entry& entry : entries) {
        if (entry.kind != store::journal_kind::events) continue;
        const auto found = slice.prefetched.find(entry.position);
        if (found == slice.prefetched.end()) break;
        pages.push_back(std::move(found->second));
    }
    return pages;
}

} // namespace

boost::asio::awaitable<void> read_pieces(
    store::log_reader& log,
    const hub_limits& limits,
    entry_list entries,
    std::string key,
    journal_slice& slice
) {
    const std::size_t bytes_max = limits.page_bytes_max;
    read_plan plan = plan_reads(entries, key, limits, true);
    std::vector<store::event_page> pages = take_prefetched(slice, entries);
    if (pages.size() >= plan.read_of.size())
        plan.read_of = one_read_each(pages.size());
    else
        pages = co_await log.read_many(std::move(plan.reads), bytes_max, read_deadline(limits));
    // With a read for each entry, the limits apply in the order of the journal.
    if (is_mostly_wasted(entries, plan.read_of, pages)) {
        pages.clear();
        plan = plan_reads(entries, key, limits, false);
        pages = co_await log.read_many(std::move(plan.reads), bytes_max, read_deadline(limits));
    }
    join_pieces(slice, std::move(entries), plan.read_of, std::move(pages));
}

boost::asio::awaitable<void> read_selected_pieces(
    store::log_reader& log,
    const hub_limits& limits,
    entry_list entries,
    std::vector<store::read_request> reads,
    journal_slice& slice
) {
    std::vector<store::event_page> pages;
    if (!reads.empty())
        pages =
            co_await log.read_many(std::move(reads), limits.page_bytes_max, read_deadline(limits));
    const auto read_of = one_read_each(pages.size());
    join_pieces(slice, std::move(entries), read_of, std::move(pages));
}

} // namespace streamld
