#pragma once
// A SQLite VFS that reduces the system calls of a commit. SQLite makes two writes for each page
// that it appends to the write-ahead log, and this VFS combines adjacent ones. It passes everything
// else to the default VFS, and does not become the default itself.

#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Registers the VFS on the first call, and returns its name. Any thread.
[[nodiscard]] const char* wal_vfs();

/// Commits with combined writes. The connection must have `synchronous = FULL`, so that the buffer
/// is written before other connections can see the commit.
void commit_buffered(connection& db);

} // namespace streamld::store::sqlite
