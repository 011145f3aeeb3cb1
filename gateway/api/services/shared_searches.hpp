#pragma once
// Runs the slices of backward searches for the last matching events (api/read/last_search.hpp).
// Equal searches share their slices, and skip the ranges in which one of them has found no match. A
// subscriber that arrives late or retries therefore joins the search where it stands. Long searches
// run one slice at a time, so they leave the store to other reads. One per shard. Single thread.

#include "buckets/scan_scheduler.hpp"
#include "hub/pattern/pattern_reads.hpp"

#include <functional>
#include <map>

namespace streamld::api {

/// Searches with equal keys match the same events. For a stream, `feed.pattern` is empty.
struct search_key {
    std::string stream;
    feed_key feed;
    std::vector<std::string> granted;

    // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads a defaulted <=>.
    friend auto operator<=>(const search_key&, const search_key&) = default;
};

struct search_slice {
    std::string epoch;
    offset_t head = 0; // A sequence number, or a pattern's journal entry.
    bool has_matches = false;
    read_notice notice = {};      // Has `search` if older events remain to be searched.
    offset_t after = 0;           // For a stream: precedes the slice's matches.
    offset_t horizon = 0;         // For a stream.
    pattern_opening pattern = {}; // For a pattern.
};

class shared_searches {
public:
    /// Reads one slice. It must own all that it uses, because it can outlive its caller.
    using slice_reader = std::function<boost::asio::awaitable<search_slice>(search_cursor)>;

    explicit shared_searches(hub& owner) noexcept
        : hub_(owner), flights_(owner.shard_turn(), owner.queue.jobs()) {}

    /// The slice includes all that was committed before the call. Both throw store::error.
    boost::asio::awaitable<search_slice>
    first(search_key key, search_cursor from, slice_reader read);

    /// `epoch` is that of the earlier slices.
    boost::asio::awaitable<search_slice>
    next(search_key key, std::string epoch, search_cursor from, slice_reader read);

private:
    /// Maps the exclusive lower end of each range without matches to its upper end.
    using range_set = std::map<offset_t, offset_t>;

    boost::asio::awaitable<search_slice>
    read_in_turn(search_key key, search_cursor from, slice_reader read);
    boost::asio::awaitable<search_slice>
    read_slice(search_key key, search_cursor from, slice_reader read);
    void
    add_empty_range(const search_key& key, const std::string& epoch, offset_t low, offset_t high);

    hub& hub_;
    // By key, epoch, count and upper end. The epoch of a first slice is empty.
    single_flight<std::tuple<search_key, std::string, offset_t, offset_t>, search_slice> flights_;
    scan_scheduler turns_{1};
    std::map<std::pair<search_key, std::string>, range_set> empty_ranges_;
};

} // namespace streamld::api
