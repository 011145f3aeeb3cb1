#pragma once
// One shard's feeds, and its reads for patterns. A feed is to a pattern what a tail is to a stream:
// its newest items in memory. The journal_follower fills them. Owned by the shard. Single thread.

#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"
#include "hub/pattern/grant_index.hpp"
#include "hub/pattern/journal_follower.hpp"
#include "hub/pattern/slice_read_ahead.hpp"
#include "hub/read_notice.hpp"

namespace streamld {

class pattern_feeds;

/// Items from the store, for a reader that is behind its feed.
struct feed_page {
    store::verdict verdict = store::verdict::resolvable;
    journal_place scanned;
    bool reaches_head = false; // Of the journal as it was read for this page.
    feed_block_ptr block;
    // The journal reports all that the page lacks by this entry. offset_max if that is unknown.
    std::int64_t gaps_through = store::offset_max;
    std::shared_ptr<const journal_coverage> coverage = {}; // Only for framing::scanned.
    std::size_t readers = 1;                               // That have received this block so far.
    bool is_shared = false;                                // Another reader has joined the read.
    bool is_whole = false; // The read was not halved; see read_scale.

    void end_at_last_item() {
        scanned = block->last();
        reaches_head = false;
    }
};

/// Its readers own it.
struct pattern_feed : std::enable_shared_from_this<pattern_feed> {
    pattern_feeds* owner = nullptr;
    feed_key key;
    // The items up to the owner's position, except for unread events. No block is empty.
    frame_cache::queue<feed_block, journal_place> blocks;
    std::int64_t unread_through = 0; // The last entry whose events the follower has left unread.
    bool has_started = false;        // Until then, rounds can lack the entries of its pattern.
    subscriber_list subscribers;     // They may read all streams of the pattern.
    subscriber_list restricted_subscribers;
    grant_index grants; // Of the restricted subscribers.
    event_filter filter;
    std::size_t event_bytes = 0; // The mean in the last page of history.
    // These two are empty between two rounds of the follower.
    feed_block next_block;
    std::int64_t next_unread = 0;

    // A conflated feed has no blocks. At each tick, its readers read the store.
    std::shared_ptr<conflation_timer> timer;

    explicit pattern_feed(frame_cache& cache) : blocks(cache) {}

    void notify_all() noexcept;
};

using feed_ptr = std::shared_ptr<pattern_feed>;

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
};

class pattern_feeds final : public feed_owner {
public:
    pattern_feeds(hub& owner, journal_follower& follower);
    ~pattern_feeds() override;
    pattern_feeds(const pattern_feeds&) = delete;

    /// The head includes all that was committed before the call. Throws store::error.
    boost::asio::awaitable<pattern_opening> open(feed_key key, pattern_start start);

    /// See late_gaps.hpp.
    boost::asio::awaitable<std::vector<read_signal>>
    late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted);

    /// Reads the next page of the journal. `is_in_step` says that other readers probably ask for
    /// the same position at the same time. Throws store::error.
    boost::asio::awaitable<feed_page> catch_up(
        feed_ptr feed,
        journal_position from,
        std::int64_t through,
        name_set_ptr granted,
        bool is_in_step,
        read_scale scale = {}
    );

    /// The same for a fast reader that shares no reads.
    boost::asio::awaitable<feed_page> read_ahead(
        feed_ptr feed,
        journal_position from,
        std::int64_t through,
        name_set_ptr granted,
        slice_read_ahead::cursor& reader
    );

    /// Reads the next rows of a table. Its positions contain stream names, so readers with
    /// different permissions cannot share the page. Throws store::error.
    boost::asio::awaitable<feed_page>
    load_table(feed_ptr feed, journal_position from, name_set_ptr granted);

    /// The end of the last round that this shard has received.
    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    [[nodiscard]] payload_demand& demand() noexcept { return follower_.demand; }

    void notify_all() noexcept override;

    void expire_read_ahead(std::chrono::steady_clock::time_point now) noexcept override {
        ahead_.expire(now);
    }

    void close() override { follower_.remove_shard(shard_); }

private:
    friend class journal_follower;
    friend class journal_watch;
    class shared_slice;
    using slice_ptr = std::shared_ptr<shared_slice>;
    // The pattern, key, position, last entry and grant. Only a conflated read has a last entry.
    using slice_key =
        std::tuple<name_pattern, std::string, std::string, std::int64_t, std::vector<std::string>>;
    using feed_group = std::vector<pattern_feed*>; // The feeds of one pattern.

    [[nodiscard]] feed_ptr attach(const feed_key& key);
    void detach(pattern_feed* feed) noexcept;

    [[nodiscard]] boost::asio::io_context& loop() noexcept { return hub_.shard_turn().loop(); }

    void apply(const journal_round& round);
    void notify_watches() noexcept;
    void restart(const journal_place& head);
    void skip_to(const journal_place& end);
    void add_pieces(const std::vector<journal_slice::piece>& pieces);
    static void publish_unread(pattern_feed& feed);
    void publish_block(pattern_feed& feed);
    boost::asio::awaitable<journal_position> await_round(feed_ptr feed);
    boost::asio::awaitable<slice_ptr>
    read_page(feed_ptr feed, slice_request wanted, slice_key key, read_scale scale);

    hub& hub_;
    journal_follower& follower_;
    const std::size_t shard_;
    std::map<feed_key, pattern_feed*> feeds_;
    std::map<name_pattern, feed_group> groups_;
    pattern_index<const feed_group*> by_pattern_;
    std::list<wakeup*> watches_;
    journal_position position_;
    // The number and the result of the last round.
    std::uint64_t round_ = 0;
    journal_position head_;
    std::exception_ptr error_;
    wakeup round_applied_{hub_.shard_turn()};
    single_flight<std::monostate, journal_position> heads_{hub_.shard_turn(), hub_.queue.jobs()};
    single_flight<slice_key, slice_ptr> slices_{hub_.shard_turn(), hub_.queue.jobs()};
    slice_read_ahead ahead_{hub_};
};

} // namespace streamld
