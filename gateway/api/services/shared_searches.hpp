#pragma once
// Runs the slices of backward searches for the last matching events (api/read/last_search.hpp).
// Equal searches share their slices, and skip those that one of them has finished. A subscriber
// that arrives late or retries therefore joins the search where it stands. Long searches run only a
// few slices at a time, the shortest first, so they leave the store to other reads. One per shard.
// Single thread.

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

/// A search that has read its first slice.
struct continued_search {
    search_key key;
    std::string epoch;
    search_cursor from;
    std::size_t slices = 0; // That it has read so far.
    std::function<bool()> has_client_left;
};

class shared_searches {
public:
    /// Reads one slice. It must own all that it uses, because it can outlive its caller.
    using slice_reader = std::function<boost::asio::awaitable<search_slice>(search_cursor)>;

    explicit shared_searches(hub& owner) noexcept
        : hub_(owner), flights_(owner.shard_turn(), owner.queue.jobs()) {}

    /// The slice includes all that was committed before the call. Throws store::error.
    boost::asio::awaitable<search_slice>
    first(search_key key, search_cursor from, slice_reader read);

    /// Throws store::error, also if all clients that wait for the slice have left before its turn.
    boost::asio::awaitable<search_slice> next(continued_search search, slice_reader read);

private:
    using clock = std::chrono::steady_clock;
    // The key, the epoch, the count and the upper end. The epoch of a first slice is empty.
    using slice_id = std::tuple<search_key, std::string, offset_t, offset_t>;

    struct progress {
        /// Maps the exclusive lower end of each range without matches to its upper end.
        std::map<offset_t, offset_t> empty_ranges;
        /// The slices with matches by count and upper end, each with its expiry.
        std::map<std::pair<offset_t, offset_t>, std::pair<search_slice, clock::time_point>> slices;
    };

    boost::asio::awaitable<search_slice>
    read_in_turn(slice_id id, search_cursor from, std::size_t slices, slice_reader read);
    boost::asio::awaitable<search_slice>
    read_slice(search_key key, search_cursor from, slice_reader read);
    void remember(const search_key& key, search_cursor from, search_slice slice);

    hub& hub_;
    single_flight<slice_id, search_slice> flights_;
    std::multimap<slice_id, const continued_search*> waiting_;
    scan_scheduler turns_;
    std::map<std::pair<search_key, std::string>, progress> progress_; // By key and epoch.
    std::size_t progress_bytes_ = 0;                                  // An upper estimate.
};

} // namespace streamld::api
