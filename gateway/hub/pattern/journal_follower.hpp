#pragma once
// Follows the journal once for the whole gateway, on its own thread. In each round, it reads the
// next slice and queues it for the shards that need it. It never waits for a shard, and may leave
// events unread, which their subscribers then read from the store. Without feeds, it is idle. Any
// thread.

#include "base/nursery.hpp"
#include "hub/live/fanout.hpp"
#include "hub/pattern/payload_demand.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <deque>
#include <stop_token>

namespace streamld {

class pattern_feeds;

struct journal_round {
    std::uint64_t number = 0;
    journal_position from;
    journal_position to = from;
    journal_position head = {};
    std::vector<journal_slice::piece> pieces = {};
    bool is_skipped = false; // It has no pieces, although any stream may have changed.
    bool is_restart = false; // It moves to the head: in the first round, and after a restore.
    std::exception_ptr error = {};
    std::size_t memory = sizeof(journal_round);
};

class journal_follower final : private journal_observer {
public:
    struct interest {
        std::size_t shard = 0;
        bool is_feed = true; // Otherwise a journal_watch, which needs only a notification.

        friend bool operator==(const interest&, const interest&) = default;
    };

    journal_follower(store::log_reader& engine, fanout& changes);
    ~journal_follower();

    /// The body of the follower's thread. A test can poll loop() instead.
    void run(const std::stop_token& stop);

    [[nodiscard]] boost::asio::io_context& loop() noexcept { return loop_; }

    /// Returns the shard's index. Call this before run(), with the same limits for all shards.
    std::size_t add_shard(pattern_feeds& feeds, const hub_limits& limits);
    void remove_shard(std::size_t shard);

    void follow(const name_pattern& pattern, interest by);
    void forget(const name_pattern& pattern, interest by);

    /// Returns the number of a round that has not started. The shard will receive this round or a
    /// later one, provided that it keeps a feed.
    std::uint64_t request_round(std::size_t shard);

    payload_demand demand;

private:
    using round_ptr = std::shared_ptr<const journal_round>;

    struct shard_state {
        pattern_feeds* feeds = nullptr; // Null once it is removed.
        std::size_t feed_patterns = 0;
        std::uint64_t requested_round = 0;
        std::deque<round_ptr> queue = {}; // Unless it is empty, a call of deliver() is posted.
        std::size_t queued_bytes = 0;

        [[nodiscard]] bool has_feeds() const noexcept {
            return feeds != nullptr && feed_patterns > 0;
        }
    };

    [[nodiscard]] bool has_patterns() const noexcept override { return has_patterns_; }

    void streams_changed(std::span<const std::string_view> streams) override;
    void anything_changed() override;
    boost::asio::awaitable<void> read_rounds();
    boost::asio::awaitable<void> read_round(journal_round& round);
    [[nodiscard]] std::shared_ptr<journal_round> begin_round();
    [[nodiscard]] bool has_feed(std::string_view stream);
    void distribute(const round_ptr& round);
    void deliver(std::size_t shard);

    // These require the lock.
    void schedule();
    void enqueue(std::size_t shard, round_ptr round);
    void notify_watches(std::size_t shard);
    void update_all_shards();

    store::log_reader& engine_;
    fanout& fanout_;
    hub_limits limits_;
    boost::asio::io_context loop_{1};
    boost::asio::executor_work_guard<decltype(loop_)::executor_type> work_{loop_.get_executor()};
    boost::asio::steady_timer retry_timer_{loop_};
    turn turn_{loop_};
    nursery jobs_;
    std::atomic<bool> has_patterns_{false};
    std::mutex mutex_; // Guards the members below.
    std::vector<shard_state> shards_;
    pattern_index<interest> patterns_;
    journal_position position_; // Without an epoch, the next round starts at the head.
    std::uint64_t rounds_started_ = 0;
    std::uint64_t rounds_counted_ = 0; // In the metrics, which only a shard may write.
    std::size_t changes_since_full_update_ = 0;
    bool needs_round_ = false;
    bool is_reading_ = false;
};

} // namespace streamld
