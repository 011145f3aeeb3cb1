#pragma once
// Which streams have rows left to delete, and when and in what pieces that is done. The writer's
// thread.
//
// While publishes come, a small piece goes with each of their commits: a commit of its own would
// make the next publish wait for the disk twice. Large pieces are for quiet times.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

namespace streamld::store::sqlite {

/// So many rows, and no more behind so many bytes: SQLite reads every page that it frees.
struct sweep_piece {
    std::int64_t rows = 500;
    std::int64_t bytes = std::int64_t{1} << 20;
};

class sweep_plan {
public:
    using moment = std::chrono::steady_clock::time_point;

    std::set<std::int64_t> streams; // Their ids.
    std::optional<moment> drain_at; // When the oldest staged row is due, if there is one.

    [[nodiscard]] bool has_work() const noexcept { return !streams.empty() || drain_at; }

    /// Not after a piece has failed, until one has succeeded alone: publishes would fail with it.
    [[nodiscard]] bool goes_with_groups() const noexcept { return has_work() && !has_failed_; }

    /// More than the group brings, so that the sweep keeps up with any number of publishes.
    [[nodiscard]] sweep_piece
    piece_beside(std::size_t events, std::size_t bytes, moment now) const noexcept;

    /// When a piece in a transaction of its own is due, if there is work.
    [[nodiscard]] moment next_alone() const noexcept;

    void note_group(moment now) noexcept;
    void note_alone(int wal_pages, moment now) noexcept;
    void note_failure(moment now) noexcept;

    /// After a failure that will not pass by itself. A new connection finds the work again.
    void forget_work() noexcept {
        streams.clear();
        drain_at.reset();
    }

private:
    void note_backlog(moment now) noexcept;

    std::optional<moment> backlog_since_;
    moment last_group_{};
    moment not_before_{};
    bool has_failed_ = false;
};

} // namespace streamld::store::sqlite
