#pragma once
// The reads of the store on behalf of one shard's readers: a bounded number at a time, and equal
// ones that are asked for at the same time are one. All throw store::error. Owned by the hub.
// Single thread.

#include "base/nursery.hpp"
#include "encoding/frame.hpp"
#include "hub/hub_limits.hpp"
#include "hub/reads/latest_reads.hpp"
#include "hub/reads/read_queue.hpp"
#include "hub/stream/tail_format.hpp"
#include "hub/table_start.hpp"
#include "metrics/probes.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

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
};

using page_ptr = std::shared_ptr<const frame_page>;

template <class Value>
class shared_reading;

class shared_reads {
public:
    shared_reads(store::engine& log, turn& owner, probes& counters, const hub_limits& limits);
    shared_reads(const shared_reads&) = delete;
    shared_reads& operator=(const shared_reads&) = delete;

    /// See locate_table(). Without a key, the read is shared.
    boost::asio::awaitable<table_start> start_of_table(std::string stream, std::string key);

    /// What the log holds. The reading begins after the call: an older one could make the caller's
    /// cursor look as if it were ahead of the log.
    boost::asio::awaitable<store::stream_bounds> bounds(std::string stream);

    /// A page, perhaps one whose reading began before the call.
    boost::asio::awaitable<page_ptr> page(page_request wanted);

    /// page() shares no reading any more that has begun by now: the log may have changed under it.
    void share_none_begun() noexcept { page_readings_.clear(); }

    /// A page whose reading begins after the call.
    boost::asio::awaitable<page_ptr> fresh_page(page_request wanted);

    /// The same with another size than that of hub_limits.
    boost::asio::awaitable<page_ptr> fresh_page(page_request wanted, read_size size);

    /// As fresh_page(), for the new events of a tail. It does not wait behind catch-up reads.
    boost::asio::awaitable<page_ptr> batched_page(page_request wanted);

    /// Never shared. The page may lack the events that `view` excludes; `view` can be null.
    boost::asio::awaitable<store::event_page>
    events(store::read_request request, read_mode mode, const view_options* view = nullptr);

    [[nodiscard]] latest_reads& latest() noexcept { return latest_; }

    using slot = read_queue::slot;

    boost::asio::awaitable<slot> take_slot() { return queue_.take_slot(); }

    /// Waits for the reads that are shared.
    boost::asio::awaitable<void> close();

private:
    using bounds_reading = shared_reading<store::stream_bounds>;
    using page_reading = shared_reading<page_ptr>;

    struct bounds_queue {
        std::shared_ptr<bounds_reading> next; // Has not begun: all who ask now join it.
        bool is_served = false;
    };

    [[nodiscard]] store::read_request request_for(const page_request& wanted) const;
    [[nodiscard]] page_ptr encode(const page_request& wanted, const store::event_page& read) const;

    boost::asio::awaitable<void> serve_bounds(std::string stream);
    boost::asio::awaitable<void>
    serve_page(page_request wanted, std::shared_ptr<page_reading> begun);

    store::engine& engine_;
    turn& turn_;
    const hub_limits& limits_;
    read_queue queue_;
    latest_reads latest_;
    std::map<std::string, bounds_queue> bounds_queues_;
    std::map<page_request, std::shared_ptr<page_reading>> page_readings_;
    nursery jobs_;
};

} // namespace streamld
