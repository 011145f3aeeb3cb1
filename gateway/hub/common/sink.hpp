#pragma once
// A sink writes the output of one subscription in one protocol. It never waits: it queues the
// output, and reports when it can take more. delivery/ has the implementations. Single thread.

#include "base/wakeup.hpp"
#include "encoding/frame.hpp"
#include "hub/common/signal.hpp"
#include "metrics/probes.hpp"

#include <boost/assert.hpp>

#include <limits>

namespace streamld {

/// A place in a range: the entry and the sequence of a journal_place, or a stream's sequence number
/// and 0.
using range_place = std::pair<std::int64_t, offset_t>;

class feed_block;
class memory_charge;
class stream_subscription;
struct scanned_page;

/// Where a sink keeps the events that it takes.
struct sink_output {
    bool is_streamed = false;     // In a connection, until the client has read them.
    bool is_copy = false;         // The connection does not share their bytes with other readers.
    bool has_shared_copy = false; // It sends a copy, which the readers of a block share.
    // In a page, which has these bytes.
    memory_charge* page = nullptr;
    std::size_t bytes = 0;
    std::size_t events_left = std::numeric_limits<std::size_t>::max(); // That it can still take.
};

/// The default flow control suits a sink that collects events in memory.
class sink {
public:
    virtual ~sink() = default;

    /// Until unwatch(), notifies `waiting` whenever the sink becomes ready or loses its client.
    virtual void watch(wakeup& /*waiting*/) {}

    virtual void unwatch(wakeup& /*waiting*/) noexcept {}

    /// Starts to load the memory that the next event will touch.
    virtual void prefetch() const noexcept {}

    /// False while the client is slow. The subscription then pauses, and nothing is queued for it.
    [[nodiscard]] virtual bool is_ready() const noexcept { return true; }

    /// Tries to send the queued output now, so that is_ready() shows whether the client keeps up.
    virtual void flush() {}

    [[nodiscard]] virtual sink_output output() const noexcept { return {}; }

    /// The client has disconnected, or has read nothing for too long.
    [[nodiscard]] virtual bool is_gone() const noexcept { return false; }

    [[nodiscard]] virtual ending why_gone() const noexcept { return ending::client_left; }

    /// False once the response is complete, such as a full page.
    [[nodiscard]] virtual bool wants_more() const noexcept { return true; }

    /// Whether the sink tells its client when a stream becomes stale, and when that ends.
    [[nodiscard]] virtual bool reports_staleness() const noexcept { return false; }

    /// Takes events of a stream. Only the sinks of patterns need not implement this.
    virtual void frames(const frame_slice& /*slice*/) { BOOST_ASSERT(false); }

    /// Takes the items [from, to) of a pattern, and returns the index of the first one that it has
    /// no room for. Only the sinks of streams need not implement this.
    virtual std::size_t items(
        const std::shared_ptr<const feed_block>& /*block*/, std::size_t from, std::size_t /*to*/
    ) {
        BOOST_ASSERT(false);
        return from;
    }

    /// A sink ignores the signals that its protocol lacks. No call follows a final signal.
    virtual void signal(const read_signal& /*signal*/) {}

    /// The first call from a stream. `source` is valid during all later ones.
    virtual void opened(const stream_subscription& /*source*/) {}

    /// A stream's cursor has moved to `scanned`, possibly past events that do not match.
    virtual void moved(offset_t /*scanned*/) {}

    /// Replaces items() in framing::scanned. The sink applies the view itself, and returns the
    /// number of matching events.
    virtual std::size_t scan(const scanned_page& /*page*/) { return 0; }

    /// Compaction has overtaken a table reader, whose table is complete only at `horizon`.
    virtual void overtaken(offset_t /*horizon*/) {}

    /// A stream was trimmed or deleted during a pattern's range, which may therefore lack some of
    /// its events. The journal has this gap only after the end of the range.
    virtual void late_gap(const read_signal& /*gap*/) {}
};

} // namespace streamld
