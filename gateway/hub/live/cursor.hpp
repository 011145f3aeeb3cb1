#pragma once
// A reader's position in one stream. A value.

#include "store/common/read_verdict.hpp"
#include "store/event.hpp"

#include <optional>
#include <string>

namespace streamld {

using store::offset_t;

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

    /// The argument for store::judge_read(). It refers to `epoch`.
    [[nodiscard]] store::reader_state
    state(std::string_view epoch, bool allows_lost_rows) const noexcept;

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
