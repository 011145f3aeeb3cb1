#pragma once
// What the writer tells the watcher, so that the watcher leaves the engine's own commits to the
// writer. Any thread.

#include <cstdint>
#include <mutex>

namespace streamld::store::sqlite {

struct writer_state {
    /// The observer knows of every change up to this streamld_stream.change_number. The writer
    /// raises it for its own commits, and the watcher for all that the writer has left.
    std::int64_t reported = 0;
    /// The number of the open transaction, or 0. While it is open, nobody else can commit.
    std::uint64_t transaction = 0;
    /// A writer that is not idle notices other programs' commits at its next transaction.
    bool is_idle = true;
    /// Since the watcher's last check, the writer has noticed such a commit, or has become idle.
    bool requests_check = false;
};

class shared_writer_state {
public:
    /// Returns the state after the change.
    template <class Change>
    writer_state update(const Change& change) {
        const std::lock_guard lock(mutex_);
        change(state_);
        return state_;
    }

    [[nodiscard]] writer_state get() {
        return update([](writer_state&) {});
    }

private:
    std::mutex mutex_;
    writer_state state_;
};

} // namespace streamld::store::sqlite
