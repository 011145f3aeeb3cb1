#pragma once
// Follows the journal once for the whole gateway, in rounds. One shard reads the next slice, and
// posts it to the shards that need it. The next round starts when they have all applied it, so at
// most one slice is in memory. Without feeds, nothing is read. Any thread.

#include "base/pattern_index.hpp"
#include "hub/fanout.hpp"
#include "hub/pattern/journal_slice.hpp"

#include <atomic>
#include <exception>
#include <mutex>

namespace streamld {

class pattern_feeds;

struct journal_round {
    std::uint64_t number = 0;
    journal_position from;
    journal_slice slice = {}; // Its verdict is a gap in the first round, and after a restore.
    std::exception_ptr error = {};

    [[nodiscard]] journal_position head() const {
        return {slice.epoch, {slice.head}, 0, slice.origins};
    }
};

class journal_follower final : private journal_observer {
public:
    struct interest {
        std::size_t shard = 0;
        bool is_feed = true; // Otherwise a journal_watch, which needs only a notification.

        friend bool operator==(const interest&, const interest&) = default;
    };

    journal_follower(store::engine& log, fanout& changes);
    ~journal_follower();
    journal_follower(const journal_follower&) = delete;
    journal_follower& operator=(const journal_follower&) = delete;

    /// Returns the shard's index.
    std::size_t add_shard(pattern_feeds& feeds);
    /// Nothing more is posted to the shard, but it must still run what has been.
    void remove_shard(std::size_t shard);

    void follow(const name_pattern& pattern, interest by);
    void forget(const name_pattern& pattern, interest by);

    /// Returns the number of a round that has not started, and that the shard will receive. The
    /// shard must have a feed.
    std::uint64_t request_round(std::size_t shard);

private:
    struct shard_state {
        pattern_feeds* feeds = nullptr; // Null once it is removed.
        std::size_t feed_patterns = 0;
        std::uint64_t requested_round = 0;

        [[nodiscard]] bool has_feeds() const noexcept {
            return feeds != nullptr && feed_patterns > 0;
        }
    };

    [[nodiscard]] bool has_patterns() const noexcept override { return has_patterns_; }

    void streams_changed(std::span<const std::string_view> streams) override;
    void anything_changed() override;
    boost::asio::awaitable<void> read_round(hub& reader, std::size_t shard);
    [[nodiscard]] std::shared_ptr<journal_round> begin_round();
    [[nodiscard]] bool is_wanted(std::string_view stream);
    void distribute(const std::shared_ptr<const journal_round>& round);
    void end_task(std::size_t shard);

    // These require the lock.
    void schedule(std::size_t preferred_shard);
    void notify_watches(std::size_t shard);
    void update_all_shards();

    store::engine& engine_;
    fanout& fanout_;
    std::atomic<bool> has_patterns_{false};
    std::mutex mutex_; // Guards the members below.
    std::vector<shard_state> shards_;
    pattern_index<interest> patterns_;
    journal_position position_; // Without an epoch, the next round starts at the head.
    std::uint64_t rounds_started_ = 0;
    std::size_t open_tasks_ = 0; // Of the current round: its read, and one for each recipient.
    std::size_t changes_since_full_update_ = 0;
    bool needs_round_ = false;
};

} // namespace streamld
