#pragma once
// Detects a backup that was restored into the running store, for example with sqlite3's .restore.
// SQLite presents that as an ordinary commit, so the detector remembers the newest publish and
// checks that it is still there. Any thread.

#include "store/backend/observer.hpp"
#include "store/sqlite/file/connection.hpp"

#include <mutex>

namespace streamld::store::sqlite {

/// The head is 0 if the store has no publish, or if only the change number is known.
struct newest_publish {
    std::int64_t change = 0;
    std::string stream;
    std::string epoch;
    offset_t head = 0;
    std::int64_t created_at = 0;
};

[[nodiscard]] newest_publish find_newest_publish(connection& db);

/// True if the store, whose newest publish is `found`, lacks `known` and has not had its epochs
/// renewed since.
[[nodiscard]] bool
has_lost_publish(connection& db, const newest_publish& found, const newest_publish& known);

/// For store_observer::trouble().
inline constexpr const char* renewal_message =
    "the store was restored to an earlier state; every stream has a new epoch, and readers with an "
    "old epoch receive a gap signal";

class restore_detector {
public:
    explicit restore_detector(store_observer& observer) noexcept : observer_(observer) {}

    void remember(newest_publish newest);

    /// The newest known publish. Every transaction that begins later must find it.
    [[nodiscard]] newest_publish newest() const;

    /// Returns true if the store was restored or replaced and its epochs have not been renewed. If
    /// another program has renewed them, this notifies the observer. The caller must have obtained
    /// `known` from newest() before its transaction began, or must hold the write lock.
    [[nodiscard]] bool is_restored(connection& db, const newest_publish& known);

    /// Notifies the observer after this engine has renewed the epochs.
    void report_renewal(connection& db);

private:
    /// Like remember(), but notifies the observer of renewed epochs, once.
    void advance(newest_publish newest);

    store_observer& observer_;
    mutable std::mutex mutex_;
    newest_publish known_;
};

} // namespace streamld::store::sqlite
