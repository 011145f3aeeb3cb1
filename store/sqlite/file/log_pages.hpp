#pragma once
// How much of the -wal is in use, and how much of that the database has already: read from SQLite's
// own memory through its file interface, in the documented format of the wal-index. Costs no system
// call.

#include "store/sqlite/file/connection.hpp"

#include <cstdint>

namespace streamld::store::sqlite {

struct log_pages {
    std::uint32_t used = 0;
    std::uint32_t copied = 0;
    std::uint32_t salt = 0; // Changes whenever the log restarts.

    /// Nothing was committed since the last complete checkpoint, whoever made it. No checkpoint may
    /// begin then: while another connection writes, it can damage the database (SQLite before
    /// 3.51.3, https://sqlite.org/wal.html#walresetbug).
    [[nodiscard]] bool are_copied() const noexcept { return copied >= used; }

    friend bool operator==(const log_pages&, const log_pages&) = default;
};

/// `db` must have read something since it was opened.
[[nodiscard]] log_pages pages_in_log(connection& db) noexcept;

/// Syncs the database file. A commit to a log that is copied restarts the log, and overwrites the
/// only durable copy of its pages if the checkpoint was made with `synchronous = OFF`. So a writer
/// calls this first. Throws storage_fault.
void sync_database(connection& db);

} // namespace streamld::store::sqlite
