#pragma once
// Free pages keep the contents of deleted rows, and a backup copies them. The function blocks, and
// writes in short transactions, so that other programs can keep writing.

#include "store/job.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// Overwrites the database's free pages with zeros. No transaction may be open.
void erase_free_pages(connection& db, const job_watch& watch);

} // namespace streamld::store::sqlite
