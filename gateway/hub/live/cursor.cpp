#include "hub/live/cursor.hpp"

#include <algorithm>

namespace streamld {

store::reader_state cursor::state(std::string_view epoch, bool allows_lost_rows) const noexcept {
    using enum store::reader_kind;
    const auto table_kind = allows_lost_rows ? partial_table : table;
    return {
        .kind = reads_table() ? table_kind : log,
        .position = position_,
        .latest_through = latest_through(),
        .through = through_,
        .epoch = epoch};
}

void cursor::extend_to_horizon(const store::stream_bounds& bounds) noexcept {
    if (!reads_table() || bounds.floor() == bounds.horizon) return;
    expect_rows_through(bounds.horizon);
    through_ = std::max(through_, bounds.horizon);
}

void cursor::expect_rows_through(offset_t position) noexcept {
    if (reads_table()) complete_at_ = std::max(complete_at_, position);
}

void cursor::advance(offset_t to) noexcept {
    position_ = std::max(position_, to);
}

} // namespace streamld
