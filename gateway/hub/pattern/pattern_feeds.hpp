#pragma once
// One shard's view of the journal, for readers of patterns. A feed is to a pattern what a tail is
// to a stream: its newest items in memory. The journal_follower fills them. Owned by the shard.
// Single thread.

#include "base/nursery.hpp"
#include "base/pattern_index.hpp"
#include "hub/conflation.hpp"
#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"
#include "hub/pattern/grant_index.hpp"
#include "hub/pattern/journal_follower.hpp"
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
    // The journal reports all that the page lacks by this entry. offset_max if that is unknown.
    std::int64_t gaps_through = store::offset_max;
};

/// Lives as long as somebody has a share of it; none is left when the hub has closed.
struct pattern_feed : std::enable_shared_from_this<pattern_feed> {
    pattern_feeds* owner = nullptr;
    feed_key key;
    // The blocks have all items behind this, up to the follower's position. Empty: not yet.
    std::optional<journal_place> begin;
    subscriber_list subscribers; // They may read all streams of the pattern.
    subscriber_list restricted_subscribers;
    grant_index grants;                // Of the restricted subscribers.
    std::deque<feed_block_ptr> blocks; // None is empty.
    event_filter filter;
    feed_block next_block; // Empty between two rounds of the follower.
    // By position, last entry and grant.
    using read_key = std::tuple<std::string, std::int64_t, std::vector<std::string>>;
    std::map<read_key, std::shared_ptr<shared_reading<feed_page>>> readings;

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
    name_set_ptr granted = {};
    std::optional<search_cursor> search = {}; // Continues the search for `last`.
};

/// Where a subscription to a pattern begins.
struct pattern_opening {
    feed_ptr feed;
    journal_position from;
    journal_place head;                                  // Who gets here has all that there was.
    store::verdict verdict = store::verdict::resolvable; // Else a gap, which is counted already.
    read_notice notice;
};

class pattern_feeds final : public feed_cache {
public:
    pattern_feeds(hub& owner, store::engine& log, journal_follower& follower);
    ~pattern_feeds() override;
    pattern_feeds(const pattern_feeds&) = delete;
    pattern_feeds& operator=(const pattern_feeds&) = delete;

    /// The head includes all that was committed before the call. Throws store::error.
    boost::asio::awaitable<pattern_opening> open(feed_key key, pattern_start start);

    /// See late_gaps.hpp.
    boost::asio::awaitable<std::vector<read_signal>>
    late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted);

    /// Readers that ask for the same at the same time share it. Throws store::error.
    boost::asio::awaitable<feed_page>
    catch_up(feed_ptr feed, journal_position from, std::int64_t through, name_set_ptr granted);

    /// Reads the next rows of a table. Its positions contain stream names, so readers with
    /// different permissions cannot share the page. Throws store::error.
    boost::asio::awaitable<feed_page>
    load_table(feed_ptr feed, journal_position from, name_set_ptr granted);

    /// The end of the last round that this shard has received.
    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    void notify_all() noexcept override;
    void shrink_cache(std::size_t bytes_max) noexcept override;
    void expire_cache() noexcept override;
    boost::asio::awaitable<void> close() override;

private:
    friend class journal_follower;
    friend class journal_watch;
    using head_reading = shared_reading<journal_position>;

    using feed_group = std::vector<pattern_feed*>; // The feeds of one pattern.

    struct kept_block {
        std::weak_ptr<pattern_feed> feed;
        std::size_t bytes = 0;
    };

    [[nodiscard]] feed_ptr attach(const feed_key& key);
    void detach(pattern_feed* feed) noexcept;

    [[nodiscard]] boost::asio::io_context& loop() noexcept { return hub_.shard_turn().loop(); }

    void apply(const journal_round& round);
    void notify_watches() noexcept;
    void begin_anew(const journal_position& head);
    void share_out(const journal_slice& slice);
    void publish_block(pattern_feed& feed);
    void keep(pattern_feed& feed, feed_block_ptr block);
    boost::asio::awaitable<void> serve_page(feed_ptr feed, slice_request wanted);
    boost::asio::awaitable<feed_page> read_page(feed_ptr feed, slice_request wanted);

    hub& hub_;
    store::engine& engine_;
    journal_follower& follower_;
    const std::size_t shard_;
    shared_reads& reads_;
    std::map<feed_key, pattern_feed*> feeds_;
    std::map<name_pattern, feed_group> groups_;
    pattern_index<const feed_group*> by_pattern_;
    std::vector<std::weak_ptr<pattern_feed>> new_feeds_; // They have no `begin`.
    std::deque<kept_block> kept_;                        // Of all feeds, the oldest first.
    std::size_t kept_bytes_ = 0;
    std::size_t recent_bytes_ = 0; // Cached since the last call of expire_cache().
    std::list<wakeup*> watches_;
    journal_position position_;
    std::map<std::uint64_t, std::shared_ptr<head_reading>> awaited_rounds_; // By number.
    nursery jobs_;
};

} // namespace streamld
