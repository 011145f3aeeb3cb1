#pragma once
// Reads and migrates storage format 1. One mapping from its columns to the current ones serves both
// purposes. Format 1 grew through numbered additions, so a store can lack some of its tables.
// The functions block, and throw store::error with a detail for the operator.

#include "store/job.hpp"
#include "store/sqlite/schema/schema.hpp"

namespace streamld::store::sqlite {

/// The error for a store in format 1 that the caller may not migrate.
[[nodiscard]] error migration_required(const std::string& path, const std::string& reason = {});

/// True if a complete store in format 1 would have this table, given the additions that it records.
[[nodiscard]] bool expects_table_in_format_1(connection& db, const std::string& table);

/// Hides the tables behind temporary views that have the current columns. The file is not changed.
void view_as_current_format(connection& db);

/// Converts the store in the caller's write transaction. The watch gets numbers of events.
void convert_format_1(connection& db, const std::string& path, const job_watch& watch);

/// Converts the store in a transaction of its own, if it is in format 1. With `must_be_unused`,
/// this throws errc::foreign if another connection has the file open.
void migrate_file(const std::string& path, bool must_be_unused, const job_watch& watch);

} // namespace streamld::store::sqlite
