#pragma once
// Copies of a whole database file, as it is at one moment, while others write to it. Meanwhile the
// store's -wal cannot begin anew, so it grows by what is published.

#include "store/job.hpp"
#include "store/sqlite/file/connection.hpp"

#include <string>

namespace streamld::store::sqlite {

/// Replaces all that is in `to`, in one transaction. The watch hears of bytes.
void copy_pages(connection& from, connection& to, const job_watch& watch);

/// Copies the store to a new file, which is durable and complete before it has that name; what
/// fails leaves no file. `may_replace`: a file of that name is replaced. The copy has the store's
/// permissions and no files beside it. Returns its size in bytes. Throws store::error with a detail
/// for the operator.
std::uint64_t copy_store(
    const std::string& store, const std::string& file, bool may_replace, const job_watch& watch
);

} // namespace streamld::store::sqlite
