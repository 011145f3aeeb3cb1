#pragma once
// A sink writes the output of one subscription in one protocol. It never waits: it queues the
// output, and reports when it can take more. delivery/ has the implementations. Single thread.

#include "base/wakeup.hpp"
#include "encoding/frame.hpp"
#include "hub/gap.hpp"
#include "metrics/probes.hpp"

namespace streamld {

class stream_subscription;

/// The flow control of every sink. The defaults suit a sink that collects events in memory.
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

    /// The client has disconnected, or has read nothing for too long.
    [[nodiscard]] virtual bool is_gone() const noexcept { return false; }

    [[nodiscard]] virtual ending why_gone() const noexcept { return ending::client_left; }

    /// False once the response is complete, such as a full page.
    [[nodiscard]] virtual bool wants_more() const noexcept { return true; }

    /// Whether the sink tells its client when a captured stream becomes stale, and when that ends.
    [[nodiscard]] virtual bool reports_staleness() const noexcept { return false; }
};

class stream_sink : public sink {
public:
    /// The first call. `source` is valid during all later ones.
    virtual void opened(const stream_subscription& /*source*/) {}

    virtual void frames(const frame_slice& slice) = 0;

    /// The cursor has moved to `scanned`, possibly past events that the key filter omits.
    virtual void moved(offset_t /*scanned*/) {}

    /// See subscription::report_position().
    virtual bool report_position() { return false; }

    /// Compaction has overtaken a table reader, whose table is complete only at `horizon`.
    virtual void overtaken(offset_t /*horizon*/) {}

    /// A table reader has reached the end of its first phase, or of a compacted range.
    virtual void passed_latest() {}

    /// The cursor has reached the head for the first time.
    virtual void caught_up(offset_t /*head*/) {}

    /// Called only if reports_staleness().
    virtual void staleness(bool /*is_stale*/) {}

    /// The subscription cannot continue, and ends with ending::gap.
    virtual void gap(const gap_signal& /*signal*/) {}

    /// The stream is closed, and the cursor has reached its last event. No call follows.
    virtual void ended(offset_t /*head*/, bool /*is_abandoned*/) {}
};

} // namespace streamld
