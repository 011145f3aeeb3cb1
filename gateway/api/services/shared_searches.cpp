#include "api/services/shared_searches.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

// Forgetting a range only costs a repeated scan.
constexpr std::size_t remembered_searches_max = 64;
constexpr std::size_t remembered_ranges_max = 256; // For each search.

} // namespace

boost::asio::awaitable<search_slice>
shared_searches::first(search_key key, search_cursor from, slice_reader read) {
    const auto flight = std::tuple(key, std::string(), from.count, from.through);
    return flights_.join_next(flight, read_slice(std::move(key), from, std::move(read)));
}

boost::asio::awaitable<search_slice>
shared_searches::next(search_key key, std::string epoch, search_cursor from, slice_reader read) {
    if (const auto known = empty_ranges_.find({key, epoch}); known != empty_ranges_.end())
        for (const auto& [low, high] : known->second)
            if (low < from.through && from.through <= high) from.through = low;
    const auto flight = std::tuple(key, std::move(epoch), from.count, from.through);
    return flights_.join_running(flight, read_in_turn(std::move(key), from, std::move(read)));
}

boost::asio::awaitable<search_slice>
shared_searches::read_in_turn(search_key key, search_cursor from, slice_reader read) {
    wakeup granted(hub_.shard_turn());
    scan_scheduler::ticket turn(turns_);
    turn.request(0, granted);
    co_await granted.wait();
    if (hub_.is_draining()) throw store::error(store::errc::closed);
    co_return co_await read_slice(std::move(key), from, std::move(read));
}

boost::asio::awaitable<search_slice>
shared_searches::read_slice(search_key key, search_cursor from, slice_reader read) {
    search_slice slice = co_await read(from);
    const read_notice& notice = slice.notice;
    // A later search must meet the same losses.
    const bool has_losses = notice.has(omission::trimmed) || notice.has(omission::compacted);
    if (notice.search && !slice.has_matches && !has_losses)
        add_empty_range(
            key, slice.epoch, notice.search->through, std::min(from.through, slice.head)
        );
    co_return slice;
}

void shared_searches::add_empty_range(
    const search_key& key, const std::string& epoch, offset_t low, offset_t high
) {
    const auto name = std::pair(key, epoch);
    if (empty_ranges_.size() >= remembered_searches_max && !empty_ranges_.contains(name))
        empty_ranges_.clear();
    range_set& ranges = empty_ranges_[name];
    if (ranges.size() >= remembered_ranges_max) ranges.clear();
    auto other = ranges.upper_bound(high);
    while (other != ranges.begin() && (--other)->second >= low) {
        low = std::min(low, other->first);
        high = std::max(high, other->second);
        other = ranges.erase(other);
    }
    ranges.emplace(low, high);
}

} // namespace streamld::api
