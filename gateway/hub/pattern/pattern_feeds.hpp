#pragma once
// One shard's view of the journal, for readers of patterns. A feed is to a pattern what a tail is
// to a stream: its newest items in memory. One follower reads the journal for all feeds, so the
// store's work does not grow with the number of readers or patterns; without feeds nothing is read.
// Owned by the shard. Single thread.

#include "base/nursery.hpp"
#include "base/pattern_index.hpp"
#include "hub/conflation.hpp"
#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"
#include "hub/shared_reading.hpp"
#include "hub/subscriber_list.hpp"

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace streamld {

class pattern_feeds;

/// Items from the store, for a reader that is behind its feed.
struct feed_page {
    store::verdict verdict = store::verdict::resolvable;
    journal_place scanned;
    bool reaches_head = false; // Of the journal as it was read for this page.
    feed_block_ptr block;
};

/// Lives as long as somebody has a share of it; none is left when the hub has closed.
struct pattern_feed : std::enable_shared_from_this<pattern_feed> {
    pattern_feeds* owner = nullptr;
    feed_key key;
    // The blocks have all items behind this, up to the follower's position. Empty: not yet.
    std::optional<journal_place> begin;
    subscriber_list subscribers;
    std::deque<feed_block_ptr> blocks; // None is empty.
    event_filter filter;
    feed_block next_block; // Empty between two rounds of the follower.
    // By position and last entry.
    std::map<std::pair<std::string, std::int64_t>, std::shared_ptr<shared_reading<feed_page>>>
        readings;

    // A conflated feed has no blocks. At each tick, its readers read the store.
    std::shared_ptr<conflation_timer> timer;

    void notify_all() noexcept;
};

using feed_ptr = std::shared_ptr<pattern_feed>;

/// How a reader of a pattern wants to start. `after` overrides the other members.
struct pattern_start {
    std::optional<journal_position> after;
    store::start_point point = {}; // `last` or `moment`. Any other kind starts at the head.
    bool is_table = false;
    stream_predicate may_read = {}; // If empty, the reader can read all streams.
};

/// Where a subscription to a pattern begins.
struct pattern_opening {
    feed_ptr feed;
    journal_position from;
    journal_place head;                                  // Who gets here has all that there was.
    store::verdict verdict = store::verdict::resolvable; // Else a gap, which is counted already.
};

class pattern_feeds final : public journal_follower {
public:
    pattern_feeds(hub& owner, store::engine& log, fanout& group);
    ~pattern_feeds() override;
    pattern_feeds(const pattern_feeds&) = delete;
    pattern_feeds& operator=(const pattern_feeds&) = delete;

    /// The head includes all that was committed before the call. Throws store::error.
    boost::asio::awaitable<pattern_opening> open(feed_key key, pattern_start start);

    /// Readers that ask for the same at the same time share it. Throws store::error.
    boost::asio::awaitable<feed_page>
    catch_up(feed_ptr feed, journal_position from, std::int64_t through);

    /// Reads the next rows of a table. Its positions contain stream names, so readers with
    /// different permissions cannot share the page. Throws store::error.
    boost::asio::awaitable<feed_page> load_table(
        feed_ptr feed,
        journal_position from,
        stream_predicate may_read,
        std::vector<std::string> granted
    );

    /// How far the follower has come.
    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    void look() override;
    void notify_all() noexcept override;
    void shrink_cache(std::size_t bytes_max) noexcept override;
    boost::asio::awaitable<void> close() override;

private:
    friend class journal_watch;
    using head_reading = shared_reading<journal_position>;

    using feed_group = std::vector<pattern_feed*>; // The feeds of one pattern.

    struct kept_block {
        std::weak_ptr<pattern_feed> feed;
        std::size_t bytes = 0;
    };

    [[nodiscard]] feed_ptr attach(const feed_key& key);
    void detach(pattern_feed* feed) noexcept;
    boost::asio::awaitable<void> follow();
    boost::asio::awaitable<journal_position> follow_once();
    void place_new_feeds();
    void notify_watches() noexcept;
    void begin_anew(const journal_position& head);
    void share_out(const journal_slice& slice);
    void keep(pattern_feed& feed, feed_block_ptr block);
    boost::asio::awaitable<void>
    serve_page(feed_ptr feed, journal_position from, std::int64_t through);
    boost::asio::awaitable<feed_page>
    read_page(feed_ptr feed, journal_position from, std::int64_t through);

    hub& hub_;
    store::engine& engine_;
    fanout& fanout_;
    shared_reads& reads_;
    std::map<feed_key, pattern_feed*> feeds_;
    std::map<name_pattern, feed_group> groups_;
    pattern_index<const feed_group*> by_pattern_;
    std::vector<std::weak_ptr<pattern_feed>> new_feeds_; // They have no `begin`.
    std::deque<kept_block> kept_;                        // Of all feeds, the oldest first.
    std::size_t kept_bytes_ = 0;
    std::list<wakeup*> watches_;
    journal_position position_;
    // The follower's next round, if one is wanted. It has not begun, so it finds all that is there.
    std::shared_ptr<head_reading> next_round_;
    bool is_following_ = false;
    nursery jobs_;
};

} // namespace streamld
