#include "api/services/shared_searches.hpp"

#include <boost/scope_exit.hpp>

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

// Forgetting the progress only costs a repeated scan.
constexpr std::size_t search_progress_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t search_entry_bytes = 512;
// Unlike the absence of matches, matches can end, because their stream can be deleted.
constexpr std::chrono::seconds remembered_matches_time{60};

std::size_t key_bytes(const search_key& key) noexcept {
    const view_options& view = key.feed.view;
    std::size_t bytes = search_entry_bytes + key.stream.size() + 2 * key.feed.pattern.text.size() +
                        view.key_prefix.size();
    for (const auto* const texts : {&view.keys, &key.granted})
        for (const std::string& text : *texts)
            bytes += sizeof(std::string) + text.size();
    for (const payload_condition& condition : view.conditions)
        bytes += sizeof condition + condition.pointer.size() + condition.value.size();
    return bytes;
}

void merge_range(std::map<offset_t, offset_t>& ranges, offset_t low, offset_t high) {
    auto other = ranges.upper_bound(high);
    while (other != ranges.begin() && (--other)->second >= low) {
        low = std::min(low, other->first);
        high = std::max(high, other->second);
        other = ranges.erase(other);
    }
    ranges.emplace(low, high);
}

} // namespace

boost::asio::awaitable<search_slice>
shared_searches::first(search_key key, search_cursor from, slice_reader read) {
    const slice_id id(key, "", from.count, from.through);
    return flights_.join_next(id, read_slice(std::move(key), from, std::move(read)));
}

boost::asio::awaitable<search_slice>
shared_searches::next(continued_search search, slice_reader read) {
    search_cursor& from = search.from;
    if (const auto known = progress_.find({search.key, search.epoch}); known != progress_.end()) {
        for (const auto& range : known->second.empty_ranges)
            if (range.first < from.through && from.through <= range.second)
                from.through = range.first;
        const auto& slices = known->second.slices;
        const auto found = slices.find({from.count, from.through});
        if (found != slices.end() && clock::now() < found->second.second)
            co_return found->second.first;
    }
    const slice_id id(search.key, search.epoch, from.count, from.through);
    const auto entry = waiting_.emplace(id, &search);
    BOOST_SCOPE_EXIT_ALL(this, entry) {
        waiting_.erase(entry);
    };
    auto reading =
        flights_.join_running(id, read_in_turn(id, from, search.slices, std::move(read)));
    co_return co_await std::move(reading);
}

boost::asio::awaitable<search_slice> shared_searches::read_in_turn(
    slice_id id, search_cursor from, std::size_t slices, slice_reader read
) {
    wakeup granted(hub_.shard_turn());
    scan_scheduler::ticket turn(turns_);
    turn.request(static_cast<double>(slices), granted);
    co_await granted.wait();
    if (hub_.is_draining()) throw store::error(store::errc::closed);
    const auto waiters = waiting_.equal_range(id);
    const auto has_left = [](const auto& waiter) { return waiter.second->has_client_left(); };
    if (std::all_of(waiters.first, waiters.second, has_left))
        throw store::error(store::errc::busy, "the clients of the search have left");
    // A slice can end anywhere, so a retry must stop where a remembered slice begins.
    const auto known = progress_.find({std::get<0>(id), std::get<1>(id)});
    if (known != progress_.end())
        for (const auto& slice : known->second.slices)
            if (slice.first.second < from.through)
                from.stop_after = std::max(from.stop_after, slice.first.second);
    co_return co_await read_slice(std::get<search_key>(id), from, std::move(read));
}

boost::asio::awaitable<search_slice>
shared_searches::read_slice(search_key key, search_cursor from, slice_reader read) {
    search_slice slice = co_await read(from);
    const read_notice& notice = slice.notice;
    // A later search must meet the same losses.
    if (notice.search && !notice.has(omission::trimmed) && !notice.has(omission::compacted))
        remember(key, from, slice);
    co_return slice;
}

void shared_searches::remember(const search_key& key, search_cursor from, search_slice slice) {
    if (progress_bytes_ > search_progress_bytes_max) {
        progress_.clear();
        progress_bytes_ = 0;
    }
    const auto [known, is_new] = progress_.try_emplace({key, slice.epoch});
    progress& done = known->second;
    const std::size_t entries = done.empty_ranges.size() + done.slices.size();
    const offset_t high = std::min(from.through, slice.head);
    slice.pattern.feed = nullptr; // It would stay active without a reader.
    if (slice.has_matches)
        done.slices[{from.count, high}] = {
            std::move(slice), clock::now() + remembered_matches_time};
    else
        merge_range(done.empty_ranges, slice.notice.search.value().through, high);
    if (is_new) progress_bytes_ += key_bytes(key);
    if (done.empty_ranges.size() + done.slices.size() > entries)
        progress_bytes_ += search_entry_bytes;
}

} // namespace streamld::api
