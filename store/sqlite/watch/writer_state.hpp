#pragma once
// What the writer and the watcher of one engine tell each other, so that the watcher need not look
// at commits the writer has reported itself. Any thread.

#include "store/sqlite/watch/restore_detector.hpp"

#include <atomic>
#include <cstdint>

namespace streamld::store::sqlite {

class change_board {
public:
    explicit change_board(store_observer& observer) noexcept : restores_(observer) {}

    [[nodiscard]] restore_detector& restores() noexcept { return restores_; }

    /// Every change up to here was reported to the observer (see streamld_stream.change_number).
    [[nodiscard]] std::int64_t reported() const noexcept { return reported_.load(); }

    void raise_reported(std::int64_t change) noexcept {
        std::int64_t before = reported_.load();
        while (before < change && !reported_.compare_exchange_weak(before, change)) {
        }
    }

    /// The writer has reported its own `count` changes up to this one. The number is not raised
    /// where another program committed just before: the watcher has to report that one.
    void report_own(std::int64_t change, std::int64_t count) noexcept {
        std::int64_t before = change - count;
        reported_.compare_exchange_strong(before, change);
    }

    /// While the writer holds the write lock, nobody else commits: a change of the -wal is ours.
    /// What was committed before the lock, the writer notices itself when it begins, and tells the
    /// watcher.
    [[nodiscard]] bool is_writing() const noexcept { return is_writing_.load(); }

    /// Counts the writer's looks at what others committed.
    [[nodiscard]] std::uint64_t turns() const noexcept { return turns_.load(); }

    /// From the writer's first turn until it rests it finds what others commit by itself, within
    /// a moment: there is nothing to watch.
    [[nodiscard]] bool is_resting() const noexcept { return is_resting_.load(); }

    /// True: it was not resting before.
    bool begin_rest() noexcept { return !is_resting_.exchange(true); }

    void begin_writing() noexcept {
        is_resting_.store(false);
        is_writing_.store(true);
        turns_.fetch_add(1);
    }

    void end_writing() noexcept { is_writing_.store(false); }

private:
    restore_detector restores_;
    std::atomic<std::int64_t> reported_{0};
    std::atomic<std::uint64_t> turns_{0};
    std::atomic<bool> is_writing_{false};
    std::atomic<bool> is_resting_{true};
};

} // namespace streamld::store::sqlite
