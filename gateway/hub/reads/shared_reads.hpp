#pragma once
// Reads the bounds and the encoded pages of streams for one shard, and shares equal reads. All
// functions throw store::error. The hub owns it. Single thread.

#include "hub/reads/history_allowance.hpp"
#include "hub/reads/latest_reads.hpp"
#include "hub/reads/read_ahead.hpp"
#include "hub/reads/single_flight.hpp"
#include "hub/views/tail_format.hpp"

namespace streamld {

/// `table` and `conflated` read only the newest event of each key; see latest_reads.
enum class read_mode { all, table, conflated };

/// Which events are wanted, and how they are written. Equal requests can share one read.
struct page_request {
    std::string stream;
    tail_format format;
    offset_t after = 0;
    offset_t through = store::offset_max;
    std::string key; // Empty: every event.
    read_mode mode = read_mode::all;
    bool includes_kept = false;
    read_scale scale = {};

    friend auto operator<=>(const page_request&, const page_request&) = default;
};

struct read_size {
    std::size_t events_max = 0;
    std::size_t bytes_max = 0;
};

/// A page of the log as frames.
struct frame_page {
    store::stream_bounds bounds;
    offset_t scanned = 0;
    block_ptr block;             // Null where the page holds no event.
    std::size_t events_read = 0; // Includes those that a view has omitted.
    std::size_t readers = 1;     // That have shared the read.
    bool is_whole = false;       // The read was not halved; see read_scale.

    void end_at_last_item() noexcept { scanned = block->last(); }
};

using page_ptr = std::shared_ptr<const frame_page>;

class shared_reads {
public:
    shared_reads(read_queue& queue, history_allowance& allowance, const hub_limits& limits)
        : queue_(queue), allowance_(allowance), limits_(limits) {}

    /// The read begins after the call. Older bounds could make a valid cursor appear to be ahead.
    boost::asio::awaitable<store::stream_bounds> bounds(const std::string& stream);

    /// The read may have begun before the call.
    boost::asio::awaitable<page_ptr> page(const page_request& wanted);

    /// Call this when an epoch has ended, so that page() does not return its events to new readers.
    void forget_running_pages() noexcept {
        pages_.forget_all();
        ahead_.clear();
    }

    [[nodiscard]] read_queue& queue() const noexcept { return queue_; }

    void expire_read_ahead() noexcept { ahead_.expire(); }

    /// The read is not shared.
    boost::asio::awaitable<page_ptr> fresh_page(page_request wanted, read_size size);

    /// The same for the new events of a tail. It does not wait behind the reads of clients.
    boost::asio::awaitable<page_ptr> live_page(page_request wanted);

    [[nodiscard]] latest_reads& latest() noexcept { return latest_; }

private:
    boost::asio::awaitable<page_ptr> read_page(page_request wanted);
    boost::asio::awaitable<store::event_page>
    read_events(const page_request& wanted, read_size size);
    [[nodiscard]] page_ptr encode(const page_request& wanted, const store::event_page& read) const;
    [[nodiscard]] std::shared_ptr<frame_page> encode(
        const page_request& wanted,
        const store::stream_bounds& bounds,
        std::span<const store::event_view> events,
        offset_t scanned
    ) const;

    read_queue& queue_;
    history_allowance& allowance_;
    const hub_limits& limits_;
    const read_size full_page_{limits_.page_events_max, limits_.page_bytes_max};
    latest_reads latest_{queue_, limits_};
    read_ahead ahead_{queue_, allowance_, limits_};
    single_flight<std::string, store::stream_bounds> bounds_{queue_.shard_turn(), queue_.jobs()};
    single_flight<page_request, page_ptr> pages_{queue_.shard_turn(), queue_.jobs()};
};

} // namespace streamld
