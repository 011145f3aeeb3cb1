#pragma once
// What this engine knows of the store's past. SQLite takes a copy that somebody restores into a
// running store (`.restore`) for a commit like any other; it is told from one by the newest publish
// that was known, which is missing then. Any thread.

#include "store/engine.hpp"
#include "store/sqlite/copy_tables.hpp"

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace streamld::store::sqlite {

/// The newest publish of a store; all but `change` are zero where there is none.
struct newest_publish {
    std::int64_t change = 0; // streamld_stream.changed
    std::int64_t stream_id = 0;
    std::string stream;
    std::string epoch;
    offset_t head = 0;
    std::int64_t created_at = 0;
};

/// What is asked of a connection to compare the store with its past.
struct past_queries {
    explicit past_queries(connection& db);

    [[nodiscard]] newest_publish newest();
    [[nodiscard]] std::int64_t newest_change();
    [[nodiscard]] bool has(const newest_publish& publish);

    statement newest_stream, known_event, last_change;
    life_tables lives;
    copy_tables copies;
};

class known_past {
public:
    explicit known_past(store_observer& observer) noexcept : observer_(observer) {}

    /// A publish of our own.
    void remember(newest_publish newest);

    /// The newest publish that is known now. A transaction that begins later must find it.
    [[nodiscard]] std::optional<newest_publish> newest() const;

    /// Looks at the store in the open transaction of `ask`; `before` is what was newest() before it
    /// began, or under the write lock. True: the store was put back to an earlier state, or is
    /// another store, and nobody has renewed its epochs since. Where somebody has, the observer is
    /// told.
    [[nodiscard]] bool
    has_gone_back(past_queries& ask, const std::optional<newest_publish>& before);

    /// The epochs were renewed by us: tells the observer, and knows the store as it is now.
    void begin_anew(past_queries& ask);

    /// The highest number of streamld_stream.changed that was seen.
    [[nodiscard]] std::int64_t newest_change() const;

private:
    store_observer& observer_;
    mutable std::mutex mutex_;
    std::optional<newest_publish> known_;
};

} // namespace streamld::store::sqlite
