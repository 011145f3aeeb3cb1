#pragma once
// How one transport takes what a subscription has to say. Nothing here waits: a sink queues into
// its connection's outbox and says when it is ready for more. Implemented in delivery/. Single
// thread.

#include "base/wakeup.hpp"
#include "encoding/frame.hpp"
#include "hub/gap.hpp"
#include "metrics/probes.hpp"

namespace streamld {

/// What every subscription asks of its way out. As it stands here, it is one into memory.
class outlet {
public:
    virtual ~outlet() = default;

    /// `waiting` is notified when the sink becomes ready again or is gone; once per subscription,
    /// for its life.
    virtual void watch(wakeup& /*waiting*/) {}

    virtual void unwatch(wakeup& /*waiting*/) noexcept {}

    /// May frames be given now? One batch (bounded by the loop) is always taken whole.
    [[nodiscard]] virtual bool is_ready() const noexcept { return true; }

    /// The peer left or is stuck; nothing reaches it any more.
    [[nodiscard]] virtual bool is_gone() const noexcept { return false; }

    /// Why, once it is gone.
    [[nodiscard]] virtual ending why_gone() const noexcept { return ending::client_left; }

    /// False once the answer is complete (a long-poll that has its page).
    [[nodiscard]] virtual bool wants_more() const noexcept { return true; }
};

class sink : public outlet {
public:
    virtual void frames(const frame_slice& slice) = 0;
    /// The cursor moved to `scanned`; also past events that the key filter left out.
    virtual void moved(offset_t scanned) = 0;

    /// Compaction has overtaken a table reader, whose table is complete only at `horizon`.
    virtual void overtaken(offset_t /*horizon*/) {}

    /// A table reader has reached the end of its first phase, or of a compacted range.
    virtual void passed_latest() {}

    /// First frame boundary at which the cursor is the head. At most once.
    virtual void caught_up(offset_t head) = 0;
    virtual void gap(const gap_signal& signal) = 0;

    /// The stream is closed, and `head`, its last event, was given or left out by the key. Last of
    /// all calls.
    virtual void ended(offset_t /*head*/) {}
};

} // namespace streamld
