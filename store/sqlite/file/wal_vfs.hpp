#pragma once
// A commit with few system calls: SQLite makes two for each page that it writes to its log, and
// here those that follow each other in the file are one. On the connection's thread.

#include "store/sqlite/file/connection.hpp"

#include <string>

namespace streamld::store::sqlite {

/// Runs `commit`, a COMMIT. `db` must have `synchronous = FULL`, so that others learn of a commit
/// only behind its sync. `room` is memory that serves the next call, too. Throws storage_fault.
void commit_joined(connection& db, statement& commit, std::string& room);

} // namespace streamld::store::sqlite
