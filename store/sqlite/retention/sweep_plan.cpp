#include "store/sqlite/retention/sweep_plan.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

constexpr std::chrono::milliseconds quiet_after{20};
// Rows a millisecond beyond what the groups bring. It is one at first, which spreads a second's
// trim over most of the next second. It rises by one with each second of a backlog, since other
// programs may publish, too.
constexpr std::int64_t pace_max = 20;
constexpr std::int64_t bytes_a_row = 8192;
// Rows go slowly while the log has so many pages, so that it can be copied and begin anew.
constexpr int long_log = 4096;
constexpr std::chrono::milliseconds long_log_pause{100};
constexpr std::chrono::seconds sweep_retry_pause{1};

} // namespace

sweep_piece
sweep_plan::piece_beside(std::size_t events, std::size_t bytes, moment now) const noexcept {
    const std::int64_t behind = (now - backlog_since_.value_or(now)) / std::chrono::seconds{1};
    const auto time = std::min<moment::duration>(now - last_group_, quiet_after);
    const std::int64_t more =
        1 + time * std::min(1 + behind, pace_max) / std::chrono::milliseconds{1};
    sweep_piece piece;
    piece.rows = static_cast<std::int64_t>(events) + more;
    piece.bytes = static_cast<std::int64_t>(bytes) + more * bytes_a_row;
    return piece;
}

sweep_plan::moment sweep_plan::next_alone() const noexcept {
    if (has_failed_) return not_before_;
    const moment due = streams.empty() ? drain_at.value_or(moment{}) : moment{};
    return std::max({due, not_before_, last_group_ + quiet_after});
}

void sweep_plan::note_backlog(moment now) noexcept {
    if (!backlog_since_) backlog_since_ = now;
    if (streams.empty()) backlog_since_.reset();
}

void sweep_plan::note_group(moment now) noexcept {
    last_group_ = now;
    note_backlog(now);
}

void sweep_plan::note_alone(int wal_pages, moment now) noexcept {
    has_failed_ = false;
    note_backlog(now);
    if (wal_pages > long_log) not_before_ = now + long_log_pause;
}

void sweep_plan::note_failure(moment now) noexcept {
    has_failed_ = true;
    not_before_ = now + sweep_retry_pause;
}

} // namespace streamld::store::sqlite
