#pragma once
// The bytes of a database and of its -wal, copied as fast as a file is, while others write. It
// rests on what SQLite's locks promise to a reader (https://sqlite.org/walformat.html#wal_locks).

#include "store/job.hpp"
#include "store/sqlite/file/connection.hpp"

#include <string>

namespace streamld::store::sqlite {

/// `from` holds a snapshot, and goes on holding it. Fills the empty file `to`, and makes `to`-wal
/// where the store has one; opened together, the two are the store as it was at a moment since the
/// snapshot. The watch hears of bytes.
void copy_bytes(connection& from, const std::string& to, const job_watch& watch);

} // namespace streamld::store::sqlite
