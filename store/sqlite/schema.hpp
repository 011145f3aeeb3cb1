#pragma once
// Our tables, views and triggers inside a SQLite file: makes them, migrates them, and gives back
// what a copy lacks.
//
// streamld_meta holds the version of the tables, and the number of the newest addition: a table, a
// view, a trigger or an index that older programs can do without, so that it does not raise the
// version.

#include "store/sqlite/file/connection.hpp"

#include <string>

namespace streamld::store::sqlite {

/// Throws errc::foreign where the tables are newer than this program, or a copy of a store lacks
/// events. Returns words for the log where additions are missing and cannot be made now, since the
/// store serves without them.
[[nodiscard]] std::string prepare_schema(connection& db, const std::string& path);

/// Does the store have the tables that the additions bring? They come together. It lacks them where
/// its lock was held at the start, and where a copy of an older store was put back. It can be read
/// then, and the first write makes them.
[[nodiscard]] inline bool has_added_tables(const connection& db) {
    return db.has_table("streamld_deleted");
}

/// Inside the caller's transaction.
void make_additions(connection& db, const std::string& path);

/// The store's secret, made now if it has none; empty where it cannot be written.
[[nodiscard]] std::string kept_secret(connection& db);

/// Throws errc::foreign where the tables are newer than this program.
void require_known_version(connection& db, const std::string& path);

/// What prepare_schema() does to an empty file, for the sqlite3 shell, in one transaction.
[[nodiscard]] std::string schema_script();

} // namespace streamld::store::sqlite
