#pragma once
// The newest frames of one stream in one format, without holes. The tail of a filtered view keeps
// only the matching frames, and that of a conflated view none. Its readers own it. Single thread.

#include "hub/common/frame_cache.hpp"
#include "hub/common/subscriber_list.hpp"
#include "hub/live/cursor.hpp"
#include "hub/views/conflation.hpp"
#include "hub/views/event_filter.hpp"
#include "hub/views/tail_format.hpp"

namespace streamld {

/// A tail covers the events from `first` to `last`. If it covers none, first = last + 1.
struct tail_view {
    bool is_placed = false; // False until the tail knows the stream's head.
    offset_t first = 1;
    offset_t last = 0;
    bool is_ended = false; // The stream is closed, and `last` is its last event.
};

enum class tail_change {
    extended,
    known, // The tail already had these events.
    hole,  // The tail lacks earlier events, which must be read from the store.
};

class stream_tail : public std::enable_shared_from_this<stream_tail> {
public:
    stream_tail(std::string stream, tail_format format, frame_cache& cache);

    [[nodiscard]] const std::string& stream() const noexcept { return stream_; }

    [[nodiscard]] const tail_format& format() const noexcept { return format_; }

    /// Moves a new tail to the stream's head. Any other tail only compares its end with the head.
    tail_change place(offset_t head);

    /// Appends a block in the format format().input(). A view also needs the block's `events`, and
    /// skips those that it already has.
    tail_change extend(block_ptr block, filter_batch* events = nullptr);

    /// Returns false unless the block directly precedes the tail.
    bool prepend(block_ptr block);

    void drop_frames() noexcept { blocks_.clear(); }

    /// Drops all frames, and continues after `head`.
    void restart(offset_t head);

    /// Retires the tail because its epoch may have ended. Its readers then ask the store.
    void invalidate() noexcept;

    [[nodiscard]] bool is_valid() const noexcept { return is_valid_; }

    [[nodiscard]] tail_view view() const noexcept {
        const bool is_ended = bounds.is_closed && last_ >= bounds.head;
        return {is_placed_, blocks_.begins_after() + 1, last_, is_ended};
    }

    /// `bounds`, with a head that includes the newest frames.
    [[nodiscard]] store::stream_bounds known_bounds() const;

    /// The newest event that has had a frame here.
    [[nodiscard]] offset_t last_frame() const noexcept { return last_frame_; }

    /// Returns the block and index of the first frame after `position`, or a null block. The tail
    /// must cover the next event.
    [[nodiscard]] std::pair<const block_ptr*, std::size_t> find_after(offset_t position) const;

    void notify_all() noexcept { subscribers.notify_all(); }

    /// Wakes the readers if the events after `previous_last` concern them.
    void notify_extended(offset_t previous_last) noexcept;

    /// Makes the next event wake the readers even if it does not match their view.
    void wake_on_any_event() noexcept { wakes_on_any_event_ = true; }

    subscriber_list subscribers;
    std::shared_ptr<conflation_timer> timer; // Only for a conflated view.

    // The tail_follower maintains these: what it has read, and what notifications have claimed.
    store::stream_bounds bounds;
    offset_t notified_head = 0;
    bool is_end_notified = false;
    std::size_t notifications = 0;

private:
    [[nodiscard]] block_ptr
    apply_view(const frame_block& stored, filter_batch& events, offset_t after);

    std::string stream_;
    tail_format format_;
    std::unique_ptr<event_filter> filter_; // Only for a view.
    frame_cache::queue<frame_block, offset_t> blocks_;
    offset_t last_ = 0;
    offset_t last_frame_ = 0;
    bool wakes_on_any_event_ = false;
    bool is_placed_ = false;
    bool is_valid_ = true;
};

using tail_ptr = std::shared_ptr<stream_tail>;

} // namespace streamld
