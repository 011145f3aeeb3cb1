#pragma once
// Decides what the watcher does next. Pure.
//
// Another program writes the file before its commit is visible, because its fsync lies in between.
// One check after the signal is therefore not enough. Until a commit is found, the watcher checks
// again whenever a sixteenth more time has passed, so that a slow disk gets a proportional delay.
// It then continues at longer intervals, because the commit that it found may be an earlier one.

#include "store/sqlite/watch/writer_state.hpp"

#include <chrono>

namespace streamld::store::sqlite {

/// By default, the last signal is long past, so the watcher only polls.
struct watch_facts {
    bool is_signaled = false;     // The file was written, or the writer has woken the watcher.
    bool has_timed_out = false;   // The last wait has ended without a signal.
    bool has_found_commit = true; // Since the last signal.
    std::chrono::microseconds elapsed = std::chrono::hours(1); // Since that signal or that commit.
    bool has_unreported = false;                               // The last check has found changes.
    std::uint64_t transaction = 0; // The writer's transaction at that time.
};

struct watch_step {
    enum action_kind {
        check,           // Ask the database for changes.
        report,          // Give the changes to the observer.
        sleep,           // Ignore all signals, which the next wait must still see.
        wait_for_writer, // Ignore writes to the file.
        wait_for_signal,
    };

    action_kind action = check;
    std::chrono::microseconds timeout{0};

    friend bool operator==(const watch_step&, const watch_step&) = default;
};

[[nodiscard]] watch_step next_watch_step(
    const watch_facts& facts, const writer_state& writer, std::chrono::microseconds poll_interval
) noexcept;

} // namespace streamld::store::sqlite
