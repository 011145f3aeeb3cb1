#pragma once
// One shard's feeds. A feed is to a pattern what a tail is to a stream: its newest items in memory.
// The journal_follower fills them. Owned by the shard. Single thread.

#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"
#include "hub/pattern/grant_index.hpp"
#include "hub/pattern/journal_follower.hpp"
#include "hub/pattern/pattern_reads.hpp"

namespace streamld {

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

class pattern_feeds final : public feed_owner {
public:
    pattern_feeds(hub& owner, journal_follower& follower);
    ~pattern_feeds() override;
    pattern_feeds(const pattern_feeds&) = delete;

    /// Returns the feed of this key, and creates it if there is none.
    [[nodiscard]] feed_ptr attach(const feed_key& key);

    /// Starts the feed if it is new. The returned head includes all that was committed before the
    /// call. Throws store::error.
    boost::asio::awaitable<journal_position> start(feed_ptr feed);

    /// The number of feeds of a pattern that has at least one.
    [[nodiscard]] std::size_t count(const name_pattern& pattern) const {
        return groups_.at(pattern).size();
    }

    [[nodiscard]] pattern_reads& reads() noexcept { return reads_; }

    /// The end of the last round that this shard has received.
    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    [[nodiscard]] payload_demand& demand() noexcept { return follower_.demand; }

    void notify_all() noexcept override;

    void close() override { follower_.remove_shard(shard_); }

private:
    friend class journal_follower;
    friend class journal_watch;
    using feed_group = std::vector<pattern_feed*>; // The feeds of one pattern.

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
    pattern_reads reads_{hub_, *this};
};

} // namespace streamld
