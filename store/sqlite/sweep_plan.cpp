#include "store/sqlite/sweep_plan.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

constexpr std::chrono::milliseconds quiet_after{20};
// The pace beyond what the groups bring: for what other programs publish, and for a backlog.
constexpr std::chrono::microseconds time_a_row{200};
constexpr std::int64_t bytes_a_row = 8192;
// Rows go slowly while the log has so many pages, so that it can be copied and begin anew.
constexpr int long_log = 4096;
constexpr std::chrono::milliseconds long_log_pause{100};
constexpr std::chrono::seconds sweep_retry_pause{1};

} // namespace

sweep_piece
sweep_plan::piece_beside(std::size_t events, std::size_t bytes, moment now) const noexcept {
    const std::int64_t more =
        2 + std::min<moment::duration>(now - last_group_, quiet_after) / time_a_row;
    sweep_piece piece;
    piece.rows = static_cast<std::int64_t>(events + events / 4) + more;
    piece.bytes = static_cast<std::int64_t>(bytes + bytes / 4) + more * bytes_a_row;
    return piece;
}

sweep_plan::moment sweep_plan::next_alone() const noexcept {
    return has_failed_ ? not_before_ : std::max(not_before_, last_group_ + quiet_after);
}

void sweep_plan::note_alone(int wal_pages, moment now) noexcept {
    has_failed_ = false;
    if (wal_pages > long_log) not_before_ = now + long_log_pause;
}

void sweep_plan::note_failure(moment now) noexcept {
    has_failed_ = true;
    not_before_ = now + sweep_retry_pause;
}

} // namespace streamld::store::sqlite
