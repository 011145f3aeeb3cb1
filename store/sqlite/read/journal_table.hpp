#pragma once
// The journal of store/backend/journal.hpp. The rows of trimmed events and deleted streams are
// dead: reads omit them, and the sweeper cycles through the table to delete them. The functions run
// in the caller's transaction, on the connection's thread.

#include "store/backend/journal.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::int64_t journal_head(connection& db);

[[nodiscard]] journal_page read_journal(connection& db, const journal_request& request);

/// An entry at position 0 gets the next position. This changes the stream's last_position.
void add_journal_entry(connection& db, const journal_entry& entry);

/// Deletes the dead rows among the next `rows` rows after a position, wrapping around at the end.
/// Returns the position at which to continue. Without `with_runs`, it skips the runs of deletions.
std::int64_t sweep_journal(connection& db, std::int64_t after, std::int64_t rows, bool with_runs);

} // namespace streamld::store::sqlite
