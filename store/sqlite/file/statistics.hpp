#pragma once
// Keeps the query planner's statistics away from the store's tables, so that every statement has
// the plan it was written for. An application that shares the file may run ANALYZE or PRAGMA
// optimize while a table has one row, and SQLite then scans that table however large it grows.
// Hints cannot prevent this: INDEXED BY cannot name the rowid, by which events are read.
// The application's own statistics are never changed. Call these outside a transaction.

#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Deletes the statistics of the store's tables, and makes every connection of every program plan
/// its statements again. Writes only if there are any. Returns false if the file is locked or
/// cannot be written now.
bool remove_statistics(connection& db);

/// Has the same effect on this connection only, and leaves the file unchanged. It needs the write
/// lock for a moment, and does nothing if it cannot get the lock.
void ignore_statistics(connection& db);

} // namespace streamld::store::sqlite
