#pragma once
// The newest frames of one stream in one format on one shard. Takes only what is contiguous;
// anything else is a hint that the store must be read. Bounded by the hub's total of bytes. Single
// thread.
//
// The tail of a filtered view keeps only the matching frames, and that of a conflated view none.

#include "encoding/frame.hpp"
#include "hub/conflation.hpp"
#include "hub/event_filter.hpp"
#include "hub/stream/cursor.hpp"
#include "hub/stream/tail_format.hpp"
#include "hub/subscriber_list.hpp"
#include "store/cursor_verdict.hpp"

#include <boost/container/deque.hpp>

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <utility>

namespace streamld {

/// A tail has the frames from `first` to `last`, without holes. If it is empty, first = last + 1.
struct tail_view {
    bool is_placed = false; // False until the tail knows the stream's head.
    offset_t first = 1;
    offset_t last = 0;
    bool is_ended = false; // The stream is closed, and `last` is its last event.
};

enum class tail_change {
    extended, // The block stands at the end now.
    known,    // Nothing new in it.
    hole,     // Events between the end and the block are missing: read the store.
};

class stream_tail {
public:
    stream_tail(std::string stream, tail_format format);

    ~stream_tail(); // Nobody follows it any more.
    stream_tail(const stream_tail&) = delete;
    stream_tail& operator=(const stream_tail&) = delete;

    [[nodiscard]] const std::string& stream() const noexcept { return stream_; }

    [[nodiscard]] const tail_format& format() const noexcept { return format_; }

    /// Says where the end is, as the store knows it. A placed tail only hears of a head it has not
    /// reached (`hole`).
    tail_change place(offset_t head);

    /// The block must have the format format().input(). Adds at the end. An unplaced tail begins
    /// with this block. A view also needs the block's `events`, and skips those that it already
    /// has.
    tail_change extend(block_ptr block, filter_batch* events = nullptr);

    /// Adds in front, where the block ends right before first().
    bool prepend(block_ptr block);

    /// Forgets the oldest block (there must be one); returns its bytes.
    std::size_t drop_oldest();

    /// Drops the blocks up to where the tail ended at the previous call, and returns their bytes.
    std::size_t expire();

    [[nodiscard]] tail_view view() const noexcept {
        tail_view seen;
        seen.is_placed = is_placed_;
        seen.last = last_;
        seen.first = blocks_.empty() ? last_ + 1 : blocks_.front()->first();
        if (filter_) seen.first = dropped_through_ + 1;
        seen.is_ended = bounds.is_closed && last_ >= bounds.head;
        return seen;
    }

    /// The newest event that has had a frame here.
    [[nodiscard]] offset_t last_frame() const noexcept { return last_frame_; }

    [[nodiscard]] bool has_blocks() const noexcept { return !blocks_.empty(); }

    [[nodiscard]] std::size_t memory() const noexcept { return memory_; }

    /// The block that holds `sequence` (which must lie in first..last), and where in it.
    [[nodiscard]] std::pair<const block_ptr*, std::size_t> find(offset_t sequence) const noexcept;

    /// For a view: the first frame after `position`, or a null block.
    [[nodiscard]] std::pair<const block_ptr*, std::size_t> find_after(offset_t position
    ) const noexcept;

    void notify_all() noexcept { subscribers.notify_all(); }

    /// Wakes the readers if the events after `previous_last` concern them.
    void notify_extended(offset_t previous_last) noexcept;

    /// Makes the next event wake the readers even if it does not match their view.
    void wake_on_any_event() noexcept { wakes_on_any_event_ = true; }

    /// Forgets every frame and stands at `head`: the log moved on past what can be read.
    void restart(offset_t head);

    /// The log may be another one than before: forgets every frame and its place, for good. Whoever
    /// follows it is woken, finds nothing known here, and looks into the store.
    void abandon() noexcept;

    [[nodiscard]] bool is_abandoned() const noexcept { return is_abandoned_; }

    subscriber_list subscribers;

    // Kept by the hub: what is known of the log, and what was only heard of it.
    store::stream_bounds bounds;
    offset_t hinted_head = 0;
    bool is_end_hinted = false;
    std::size_t hints = 0; // How many there were.
    std::size_t leases = 0;
    std::shared_ptr<conflation_timer> timer; // Only for a conflated view.
    // Its place among the tails that hold frames; valid while it has blocks.
    std::list<stream_tail*>::iterator by_age;

private:
    // A std::deque would allocate 600 bytes for every idle tail.
    using block_queue = boost::container::
        deque<block_ptr, void, boost::container::deque_options_t<boost::container::block_size<16>>>;

    [[nodiscard]] block_ptr
    apply_view(const frame_block& stored, filter_batch& events, offset_t after);

    std::string stream_;
    tail_format format_;
    std::unique_ptr<event_filter> filter_; // Only for a view.
    offset_t dropped_through_ = 0;         // A view has all its frames after this event.
    block_queue blocks_;
    std::size_t memory_ = 0;
    offset_t last_ = 0;
    offset_t last_frame_ = 0;
    offset_t expires_through_ = 0;
    bool wakes_on_any_event_ = false;
    bool is_placed_ = false;
    bool is_abandoned_ = false;
};

} // namespace streamld
