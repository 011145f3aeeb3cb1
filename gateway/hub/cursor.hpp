#pragma once
// A position and one question: what next? Pure: no clock, no I/O; tested by plain calls.

#include "store/cursor_verdict.hpp"
#include "store/event.hpp"

#include <optional>
#include <string>

namespace streamld {

using store::offset_t;

/// What a tail holds and knows at this moment. The tail's frames are first..last without holes; an
/// empty tail that knows its place has first = last + 1.
struct tail_view {
    bool is_placed = false; // False: nothing is known yet; the store must be read.
    offset_t first = 1;
    offset_t last = 0;
    bool is_closing = false; // The gateway drains.
    bool is_ended = false;   // The stream is closed, and `last` is its last event.
};

enum class step {
    send_frames,   // The next event is in the tail.
    read_page,     // It is older than the tail: that is catch-up (or the tail knows nothing yet).
    wait_for_more, // At the end of all that is known.
    wait_for_gate, // The subscriber may receive nothing at the moment; see delivery_gate.
    end,           // At the end of a closed stream: nothing will ever follow.
    finish, // Everything asked for was given, or the gateway drains and nothing known is left.
};

/// A cursor with `latest_through` belongs to a table reader (from=latest). Up to that number, the
/// reader gets only the newest event of each key. After it, the reader gets every event that is
/// still stored, so it continues through a compacted range, where other readers get a gap.
/// With `keeps_table`, a reader without that first phase does the same.
class cursor {
public:
    cursor(
        offset_t position,
        offset_t through,
        std::optional<offset_t> latest_through = {},
        bool keeps_table = false
    ) noexcept
        : position_(position), through_(through),
          latest_through_(keeps_table ? latest_through.value_or(0) : latest_through) {}

    [[nodiscard]] step next(const tail_view& tail) const noexcept;

    /// Can a log with these bounds serve it? An empty epoch: any.
    [[nodiscard]] store::verdict
    judge(const std::string& epoch, const store::stream_bounds& bounds) const noexcept;

    /// Whether a table reader has a gap in a compacted stream. Pages and ranges report this gap,
    /// although they skip other trimmed events, because their readers cannot detect it.
    [[nodiscard]] bool has_compaction_gap(const store::stream_bounds& bounds) const noexcept;

    /// A read omits the rows that compaction has replaced, so a table is not complete before the
    /// horizon of that read. This makes a table reader continue at least to the horizon.
    void extend_to_horizon(const store::stream_bounds& bounds) noexcept;

    /// Keeps a table reader from catching up before `position`, even if its tail is not there yet.
    void expect_rows_through(offset_t position) noexcept;

    [[nodiscard]] bool reads_table() const noexcept { return latest_through_.has_value(); }

    [[nodiscard]] offset_t position() const noexcept { return position_; }

    [[nodiscard]] offset_t complete_at() const noexcept { return complete_at_; }

    [[nodiscard]] offset_t through() const noexcept { return through_; }

    /// Up to here only the newest event of each key is asked for.
    [[nodiscard]] offset_t latest_through() const noexcept { return latest_through_.value_or(0); }

    [[nodiscard]] bool is_among_latest() const noexcept { return position_ < latest_through(); }

    /// Only forward.
    void advance(offset_t to) noexcept;

private:
    offset_t position_;
    offset_t through_; // Nothing beyond is asked for; offset_max: never finishes.
    std::optional<offset_t> latest_through_;
    offset_t complete_at_ = 0; // A table reader may lack rows before this position.
};

/// How far a reader has come in one of its streams.
struct reader_place {
    std::string stream;
    offset_t cursor = 0;
};

} // namespace streamld
