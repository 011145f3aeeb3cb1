#pragma once
// One shard's reads of the store for patterns: the start of a reader, its history, its table and
// its late gaps. Owned by the shard's pattern_feeds. Single thread.

#include "hub/common/read_notice.hpp"
#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"
#include "hub/pattern/journal_scan.hpp"
#include "hub/pattern/slice_read_ahead.hpp"

namespace streamld {

class pattern_feeds;
struct pattern_feed;
using feed_ptr = std::shared_ptr<pattern_feed>;

/// Items from the store, for a reader that is behind its feed.
struct feed_page {
    store::verdict verdict = store::verdict::resolvable;
    journal_place scanned;
    bool reaches_head = false; // Of the journal as it was read for this page.
    feed_block_ptr block;
    // The journal reports all that the page lacks by this entry. offset_max if that is unknown.
    std::int64_t gaps_through = store::offset_max;
    std::size_t readers = 1; // That have received this block so far.
    bool is_shared = false;  // Another reader has joined the read.
    bool is_whole = false;   // The read was not halved; see read_scale.

    void end_at_last_item() {
        scanned = block->last();
        reaches_head = false;
    }
};

/// How a reader of a pattern wants to start. `after` overrides the other members.
struct pattern_start {
    std::optional<journal_position> after;
    store::start_point point = {}; // `last` or `moment`. Any other kind starts at the head.
    bool is_table = false;
    name_set_ptr granted = {};
    std::optional<search_cursor> search = {}; // Continues the search for `last`.
};

/// Where a subscription to a pattern begins.
struct pattern_opening {
    feed_ptr feed;
    journal_position from;
    journal_place head; // A reader has caught up when it gets here.
    store::verdict verdict = store::verdict::resolvable;
    read_notice notice;
    bool is_resumed = false; // The reader may have received events before.
};

struct catch_up_options {
    std::int64_t through = store::offset_max; // The last entry to read.
    bool is_in_step = false; // Other readers probably ask for the same position at the same time.
    read_scale scale = {};
};

class pattern_reads {
public:
    pattern_reads(hub& owner, pattern_feeds& feeds) : hub_(owner), feeds_(feeds) {}

    /// The head includes all that was committed before the call. Throws store::error.
    boost::asio::awaitable<pattern_opening> open(feed_key key, pattern_start start);

    /// See late_gaps.hpp.
    boost::asio::awaitable<std::vector<read_signal>>
    late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted);

    /// Reads the next page of the journal. Throws store::error.
    boost::asio::awaitable<feed_page>
    catch_up(feed_ptr feed, journal_position from, name_set_ptr granted, catch_up_options options);

    /// The same for a fast reader that shares no reads.
    boost::asio::awaitable<feed_page> read_ahead(
        feed_ptr feed,
        journal_position from,
        std::int64_t through,
        name_set_ptr granted,
        std::unique_ptr<slice_read_ahead>& reader
    );

    /// For a range in framing::scanned.
    [[nodiscard]] std::shared_ptr<journal_scan> scan(
        const feed_ptr& feed,
        journal_position from,
        std::int64_t through,
        const name_set_ptr& granted
    );

    /// Reads the next rows of a table. Its positions contain stream names, so readers with
    /// different permissions cannot share the page. Throws store::error.
    boost::asio::awaitable<feed_page>
    load_table(feed_ptr feed, journal_position from, name_set_ptr granted);

private:
    class shared_slice;
    using slice_ptr = std::shared_ptr<shared_slice>;
    // The pattern, key, position, last entry and grant. Only a conflated read has a last entry.
    using slice_key =
        std::tuple<name_pattern, std::string, std::string, std::int64_t, std::vector<std::string>>;

    boost::asio::awaitable<slice_ptr>
    read_page(feed_ptr feed, slice_request wanted, slice_key key, read_scale scale);

    hub& hub_;
    pattern_feeds& feeds_;
    single_flight<slice_key, slice_ptr> slices_{hub_.shard_turn(), hub_.queue.jobs()};
};

} // namespace streamld
