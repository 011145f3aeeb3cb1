#pragma once
// A SQLite VFS that changes two things about the write-ahead log. It combines the two writes that
// SQLite makes for each appended page, and it restarts the log only under the checkpoint lock. It
// passes everything else to the default VFS, and does not become the default itself.

#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Registers the VFS on the first call, and returns its name. Any thread.
[[nodiscard]] const char* wal_vfs();

/// Commits with combined writes. The connection must have `synchronous = FULL`, so that the buffer
/// is written before other connections can see the commit.
void commit_buffered(connection& db);

} // namespace streamld::store::sqlite
