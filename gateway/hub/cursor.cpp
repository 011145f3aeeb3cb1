#include "hub/cursor.hpp"

#include <algorithm>

namespace streamld {

store::verdict
cursor::judge(const std::string& epoch, const store::stream_bounds& bounds) const noexcept {
    using store::verdict;
    const offset_t known = std::max(position_, latest_through());
    const verdict plain = store::judge(known, epoch, bounds);
    if (!reads_table() || plain == verdict::foreign || plain == verdict::ahead) return plain;
    // The reader needs no tombstone up to latest_through, because it got no older event of that
    // key.
    if (bounds.purged_through > known) return verdict::trimmed;
    // Rows that a plain trim removes from the first phase are missing for later readers too, so
    // there is a gap only if the whole phase is gone.
    const offset_t floor_max = is_among_latest() ? known - 1 : known;
    return bounds.floor() > floor_max ? verdict::trimmed : verdict::resolvable;
}

bool cursor::has_compaction_gap(const store::stream_bounds& bounds) const noexcept {
    return reads_table() && bounds.floor() < bounds.horizon &&
           judge({}, bounds) == store::verdict::trimmed;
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
