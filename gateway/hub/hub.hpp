#pragma once
// One shard's view of the logs: its tails, kept level with the store, and where a subscription may
// begin. Owned by the shard. Single thread.

#include "base/name_set.hpp"
#include "base/nursery.hpp"
#include "hub/hub_limits.hpp"
#include "hub/name_map.hpp"
#include "hub/next_step.hpp"
#include "hub/read_notice.hpp"
#include "hub/reads/loss_lookup.hpp"
#include "hub/reads/shared_reads.hpp"
#include "hub/row_numbers.hpp"
#include "hub/signal.hpp"
#include "hub/stream/stream_tail.hpp"
#include "metrics/probes.hpp"
#include "store/capture/status.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace streamld {

class fanout;
class hub;

/// Receives the hub's notifications on behalf of pattern subscribers. hub/pattern/ implements it.
class feed_cache {
public:
    virtual ~feed_cache() = default;

    /// Wakes every subscriber.
    virtual void notify_all() noexcept = 0;
    /// Drops the oldest cached events until at most this many bytes remain.
    virtual void shrink_cache(std::size_t bytes_max) noexcept = 0;
    /// Drops the events that were already cached at the previous call.
    virtual void expire_cache() noexcept = 0;
    virtual boost::asio::awaitable<void> close() = 0;
};

/// A share of a tail. The tail lives while one exists. Movable.
class tail_lease {
public:
    tail_lease() = default;
    tail_lease(hub& owner, std::shared_ptr<stream_tail> tail) noexcept;
    tail_lease(tail_lease&& other) noexcept = default;
    tail_lease& operator=(tail_lease&& other) noexcept;
    ~tail_lease();

    [[nodiscard]] stream_tail& operator*() const noexcept { return *tail_; }

    [[nodiscard]] stream_tail* operator->() const noexcept { return tail_.get(); }

    [[nodiscard]] explicit operator bool() const noexcept { return tail_ != nullptr; }

private:
    void release() noexcept;
    hub* hub_ = nullptr;
    std::shared_ptr<stream_tail> tail_;
};

/// What a reader asks of hub::open().
struct open_request {
    std::string stream;
    store::start_point start;
    std::string epoch; // Empty if any epoch will do.
    std::string key;
    tail_format format;
    // Set for a table reader; see cursor. offset_max stands for from=latest.
    std::optional<offset_t> latest_through;
    // A range or a page always asks the store, and does not wait for a mirror. It ends at `through`
    // or at the head.
    read_kind kind = read_kind::live;
    offset_t through = store::offset_max;
    read_size page_size = {};
    bool is_strict = false;        // A range or page gets a gap instead of skipping trimmed events.
    bool allows_lost_rows = false; // The reader resumes a table that it knows to be partial.
};

/// Where a subscription begins, or the gap that keeps it from there.
struct opening {
    read_kind kind = read_kind::live;
    std::string key;
    tail_lease tail;
    offset_t after = 0;
    std::optional<offset_t> latest_through; // Set for a table reader; see cursor.
    // The caller reports this. The subscription reports later losses, and changes of staleness.
    read_notice notice;
    // If this is lower than `after`, the start option also selects the removed events in between.
    offset_t wanted_after = store::offset_max;
    store::stream_bounds bounds;
    std::optional<read_signal> gap;       // To be told; it is counted already.
    offset_t through = store::offset_max; // The end of a range.
    page_ptr first_page; // For read_kind::page. It is of the same snapshot as `bounds`.
};

class hub {
public:
    hub(store::engine& log, fanout& group, turn& owner, probes& counters, hub_limits limits);
    ~hub(); // No lease may be left.
    hub(const hub&) = delete;
    hub& operator=(const hub&) = delete;

    /// Makes this shard known to the fanout; before any traffic, in the order of the shards.
    void join_fanout();

    /// Finds the position and judges it. A subscription that begins with the result misses no event
    /// that is published after the call. Throws store::error.
    boost::asio::awaitable<opening> open(open_request request);

    /// What the store holds now. Whoever asks at the same time shares the reading. Throws
    /// store::error.
    boost::asio::awaitable<store::stream_bounds> look(std::string stream);

    /// A reader that comes from upstream, or from another mirror, may know a number that is on its
    /// way. If the stream is a copy, this waits for it and returns newer bounds. It throws
    /// errc::unavailable if the number has not arrived and the mirror is lagging.
    boost::asio::awaitable<store::stream_bounds> wait_for_copy(
        std::string stream, store::stream_bounds bounds, offset_t number, std::string epoch
    );

    /// If the stream is a copy that has adopted a new epoch and kept the events that `epoch` had up
    /// to `position`, returns the new epoch. Otherwise returns `epoch`. Throws store::error.
    boost::asio::awaitable<std::string>
    continued_epoch(std::string stream, std::string epoch, offset_t position);

    /// The tail alone.
    [[nodiscard]] tail_lease attach(const std::string& stream, const tail_format& format);

    /// The next page of a reader; what touches the tail becomes part of it. The caller holds a
    /// lease. `round_end` is for a conflated reader. Throws store::error.
    boost::asio::awaitable<page_ptr>
    catch_up(stream_tail& tail, cursor reader, std::string key, offset_t round_end = 0);

    /// `feeds` must live until close() has returned.
    void set_feeds(feed_cache& feeds) noexcept { feeds_ = &feeds; }

    [[nodiscard]] shared_reads& reads() noexcept { return reads_; }

    [[nodiscard]] const loss_lookup& losses() const noexcept { return losses_; }

    [[nodiscard]] row_numbers& rows() noexcept { return rows_; }

    /// What this shard knows of a tail's log at this moment.
    [[nodiscard]] static store::stream_bounds known_bounds(const stream_tail& tail);

    /// How many subscriptions follow a stream on this shard.
    [[nodiscard]] std::size_t readers_of(const std::string& stream) const;

    /// Frees the frames of a tail whose only reader has received them all. Otherwise, per-user
    /// streams would fill the cache with frames that nobody reads again.
    void release_delivered(stream_tail& tail, offset_t position) noexcept;

    /// This shard's copy of the status of all captures. It is valid until the caller suspends.
    [[nodiscard]] const store::capture_list& captures() const noexcept { return *captures_; }

    /// Changes whenever a stream may have become stale, or has ceased to be.
    [[nodiscard]] std::uint32_t captures_version() const noexcept { return captures_version_; }

    [[nodiscard]] bool is_stale(std::string_view stream) const noexcept;
    /// The names and patterns of a mirror's stale streams, limited to the patterns in `among`.
    [[nodiscard]] std::vector<std::string> stale_copies(std::span<const std::string> among) const;

    /// What fanout posts here.
    void take_block(const block_ptr& block);
    void take_hint(const store::store_observer::grown_stream& grown);
    void look_at_all();
    void refresh_captures();
    void take_stale_copies(const name_set& previous, const name_set& current);
    /// The store was put back to an earlier state: nothing known here holds any more.
    void restored();
    /// A trim by this process: horizons known here move on.
    void take_horizon(const std::string& stream, offset_t horizon);

    /// Drops the events that tails and feeds have cached for a few seconds, because no notification
    /// reports the trims of other processes. The shard calls this several times per second.
    void expire_caches(std::chrono::steady_clock::time_point now) noexcept;

    /// Waits; close() cuts it short.
    boost::asio::awaitable<void> pause(std::chrono::milliseconds time);

    /// No more waiting: cursors send what is left, then finish.
    void begin_drain();
    boost::asio::awaitable<void> close();

    [[nodiscard]] const hub_limits& limits() const noexcept { return limits_; }

    [[nodiscard]] turn& shard_turn() noexcept { return turn_; }

    [[nodiscard]] probes& shard_probes() noexcept { return probes_; }

    [[nodiscard]] bool is_draining() const noexcept { return is_draining_; }

private:
    friend class tail_lease;

    struct tail_key {
        std::string stream;
        tail_format format;
        friend auto operator<=>(const tail_key&, const tail_key&) = default;
    };

    struct lagging_tail;
    struct view_input;

    using tail_map = std::map<tail_format, std::shared_ptr<stream_tail>>;

    [[nodiscard]] const tail_map& tails_of(std::string_view stream) const;
    void refuse_diverged(const std::string& stream) const;
    boost::asio::awaitable<void> locate(opening& found, const open_request& request);
    boost::asio::awaitable<void> read_first_page(opening& found, const open_request& request);
    void judge(opening& found, const open_request& request);
    boost::asio::awaitable<void> add_earlier_losses(opening& found, const open_request& request);
    [[nodiscard]] static page_request
    next_page(const stream_tail& tail, const cursor& reader, std::string key, offset_t round_end);
    void detach(stream_tail& tail) noexcept;
    [[nodiscard]] bool is_same_log(const stream_tail& tail, std::string_view epoch);
    void abandon(const std::string& stream);
    void abandon(stream_tail& tail) noexcept;
    bool learn(stream_tail& tail, const store::stream_bounds& bounds);
    void hint(stream_tail& tail, offset_t head, bool is_closed = false);
    void extend_tail(stream_tail& tail, const block_ptr& block, filter_batch* events);
    bool take_page(stream_tail& tail, const store::event_page& page, view_input& for_views);
    tail_change
    add_to_tail(stream_tail& tail, const block_ptr& block, filter_batch* events = nullptr);
    void account(stream_tail& tail, std::size_t memory_before, bool had_blocks);
    void keep_page(stream_tail& tail, const frame_page& page);
    void drop_blocks(stream_tail& tail) noexcept;
    void evict_reinstalled_captures(const store::capture_list& previous) noexcept;
    void restart(stream_tail& tail);
    [[nodiscard]] std::vector<lagging_tail> lagging_tails(const tail_key& input) const;
    boost::asio::awaitable<void> follow(tail_key input);
    boost::asio::awaitable<void>
    follow_once(const tail_key& input, std::vector<lagging_tail> lagging);
    void advance_tail(const lagging_tail& lagging, const frame_page& page, filter_batch* events);

    store::engine& log_;
    fanout& fanout_;
    turn& turn_;
    probes& probes_;
    hub_limits limits_;
    shared_reads reads_;
    row_numbers rows_{limits_.row_bytes_max};
    std::set<tail_key> followers_; // By stream and input format, so all views share one.
    feed_cache* feeds_ = nullptr;
    nursery jobs_; // The followers of tails.
    std::size_t shard_index_ = 0;
    name_map<tail_map> tails_;       // Each as long as it has leases.
    std::list<stream_tail*> by_age_; // Tails that hold frames, the one that grew longest ago first.
    std::size_t tail_bytes_ = 0;
    std::chrono::steady_clock::time_point next_expiry_;
    std::list<boost::asio::steady_timer*> pauses_;
    std::shared_ptr<const store::capture_list> captures_;
    std::uint32_t captures_version_ = 0;
    bool is_draining_ = false;
    bool is_closing_ = false;
    loss_lookup losses_{log_, limits_, captures_};
};

} // namespace streamld
