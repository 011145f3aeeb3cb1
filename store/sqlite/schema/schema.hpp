#pragma once
// Creates the objects of sql/schema.sql in a database, and recreates those that a copying or
// migration tool has left out. The format's number is in streamld_meta, because PRAGMA user_version
// belongs to the application that shares the file. Runs on the connection's thread.

#include "store/sqlite/stream_table.hpp"

#include <vector>

namespace streamld::store::sqlite {

inline constexpr int current_format = 2;

/// A row of sqlite_schema.
struct schema_object {
    std::string type;
    std::string name;
    std::string table;
    std::string sql;

    [[nodiscard]] bool is_table() const { return type == "table"; }
};

/// The tables and views with our prefix, and their indexes and triggers, in the order of creation.
[[nodiscard]] std::vector<schema_object> schema_objects(connection& db);
[[nodiscard]] const schema_object*
find_object(const std::vector<schema_object>& objects, std::string_view name);

/// An empty store in memory, with which a file can be compared.
struct reference_schema {
    reference_schema();

    connection db{":memory:", {}, true};
    std::vector<schema_object> objects;
};

/// Like stored_format(), but throws errc::foreign if the format is newer than this program.
int supported_format(connection& db, const std::string& path);

/// Throws errc::foreign if the store has data, which would mean that a missing table had some, too.
void require_nothing_lost(
    connection& db, const std::string& path, const std::string& missing_table
);

/// Returns the name of a view that lacks a newer column, or an empty string. prepare_schema()
/// replaces that view and its triggers.
[[nodiscard]] std::string outdated_view(connection& db);

/// Creates the missing objects and records the format, in the caller's transaction.
void create_missing_objects(connection& db, const reference_schema& reference);

/// Creates or completes the schema. Throws errc::foreign if the store has lost a table. Returns a
/// warning if only views, triggers or indexes are missing and cannot be created now.
[[nodiscard]] std::string prepare_schema(connection& db, const std::string& path);

/// Returns the store's secret, and creates it if necessary. It is empty if it cannot be written.
[[nodiscard]] std::string kept_secret(connection& db);

/// A script for the sqlite3 shell that does what prepare_schema() does to an empty file.
[[nodiscard]] std::string schema_script();

} // namespace streamld::store::sqlite
