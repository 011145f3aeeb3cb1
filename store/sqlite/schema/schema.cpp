#include "store/sqlite/schema/schema.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/common/secret.hpp"
#include "store/sqlite/file/file_rights.hpp"
#include "store/sqlite/file/statistics.hpp"
#include "store/sqlite/schema/schema_stamp.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

constexpr const char* mark_file = "PRAGMA application_id = 1400130628;\n"; // "StLD"

constexpr const char* record_format = R"(
INSERT OR REPLACE INTO streamld_meta (key, value) VALUES ('schema_version', 2);
INSERT OR IGNORE INTO streamld_meta (key, value) VALUES ('journal_epoch', lower(hex(randomblob(8))));
)";

std::string schema_sql() {
    return std::string(embedded_sql("sqlite/sql/schema.sql"));
}

/// Describes the columns and keys of a table.
std::vector<std::string> features_of(connection& db, const std::string& table) {
    constexpr const char* sql = R"sql(
        SELECT 'the column ' || name FROM pragma_table_info(?1)
        UNION ALL
        SELECT 'the INTEGER PRIMARY KEY ' || name
        FROM pragma_table_info(?1)
        WHERE pk = 1 AND upper(type) = 'INTEGER'
            AND NOT EXISTS (SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk')
        UNION ALL
        SELECT 'the key (' || group_concat(i.name, ', ') || ')'
        FROM pragma_index_list(?1) AS l
        JOIN pragma_index_info(l.name) AS i
        WHERE l."unique" AND NOT l.partial
        GROUP BY l.name)sql";
    return db.all<std::string>(sql, table);
}

/// Returns the first column or key that a table lacks, or an empty string.
std::string
missing_feature(connection& db, reference_schema& reference, const schema_object& table) {
    if (table.sql == find_object(reference.objects, table.name)->sql) return {};
    const auto present = features_of(db, table.name);
    for (const std::string& feature : features_of(reference.db, table.name))
        if (std::find(present.begin(), present.end(), feature) == present.end()) return feature;
    return {};
}

bool has_rows(connection& db, const std::string& table) {
    return db.has_table(table.c_str()) && db.integer_of("SELECT 1 FROM " + table) != 0;
}

error incomplete_copy(const std::string& path, const std::string& reason) {
    return error(
        errc::foreign,
        path + " is not a complete copy of a store: " + reason +
            ". Copy the entire store with `streamld backup` or sqlite3's .dump"
    );
}

// Some tools create the tables without their keys. An empty table of that kind is recreated.
void drop_unusable_tables(connection& db, const std::string& path, reference_schema& reference) {
    const auto present = schema_objects(db);
    for (const schema_object& table : reference.objects) {
        if (!table.is_table()) continue;
        const schema_object* const found = find_object(present, table.name);
        if (found == nullptr) {
            require_nothing_lost(db, path, table.name);
        } else if (const auto missing = missing_feature(db, reference, *found); !missing.empty()) {
            if (has_rows(db, table.name))
                throw incomplete_copy(path, "its table " + table.name + " lacks " + missing);
            db.execute(("DROP TABLE " + table.name).c_str());
        }
    }
}

/// Recreates the view with its triggers, including the user's own.
void replace_outdated_view(connection& db, const reference_schema& reference) {
    const std::string view = outdated_view(db);
    if (view.empty()) return;
    std::string sql = "DROP VIEW " + view + ';';
    for (const schema_object& object : reference.objects)
        if (object.table == view) sql += object.sql + ';';
    for (const schema_object& object : schema_objects(db))
        if (object.table == view && find_object(reference.objects, object.name) == nullptr)
            sql += object.sql + "\n;";
    db.execute((db.has_table("streamld_meta") ? keeping_removal_proofs(sql) : sql).c_str());
}

/// Otherwise a new store would look like a restore of the one that had its path before.
void remove_earlier_marker(connection& db) {
    const std::string file = sqlite3_db_filename(db.raw(), "main");
    if (!file.empty()) ::unlink((file + marker_suffix).c_str());
}

} // namespace

std::string outdated_view(connection& db) {
    constexpr const char* sql = R"(
        SELECT name
        FROM sqlite_schema
        WHERE type = 'view' AND name = 'streamld_retention' AND (instr(sql, 'close_after') = 0
            OR NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'streamld_retention_guard')))";
    return db.first<std::string>(sql).value_or("");
}

reference_schema::reference_schema() {
    db.execute(schema_sql().c_str());
    objects = schema_objects(db);
}

std::vector<schema_object> schema_objects(connection& db) {
    return db.all<schema_object>(R"(
        SELECT type, name, lower(tbl_name), sql
        FROM sqlite_schema
        WHERE lower(tbl_name) GLOB 'streamld_*' AND sql IS NOT NULL
        ORDER BY rowid)");
}

const schema_object* find_object(const std::vector<schema_object>& objects, std::string_view name) {
    for (const schema_object& object : objects)
        if (object.name == name) return &object;
    return nullptr;
}

int supported_format(connection& db, const std::string& path) {
    const int format = stored_format(db);
    if (format <= current_format) return format;
    throw error(
        errc::foreign,
        path + " has schema version " + std::to_string(format) +
            ", but the newest version that this program supports is " +
            std::to_string(current_format) + "; use a newer streamld"
    );
}

void require_nothing_lost(
    connection& db, const std::string& path, const std::string& missing_table
) {
    if (missing_table == "streamld_meta") return;
    if (has_rows(db, "streamld_stream") || has_rows(db, "streamld_event"))
        throw incomplete_copy(path, "the table " + missing_table + " and its data are missing");
}

void create_missing_objects(connection& db, const reference_schema& reference) {
    const auto present = schema_objects(db);
    for (const schema_object& object : reference.objects)
        if (find_object(present, object.name) == nullptr) db.execute(object.sql.c_str());
    db.execute(record_format);
}

std::string prepare_schema(connection& db, const std::string& path) {
    bool has_tables = supported_format(db, path) == current_format;
    bool has_all = true;
    remove_statistics(db);
    reference_schema reference;
    const auto present = schema_objects(db);
    for (const schema_object& object : reference.objects) {
        const schema_object* const found = find_object(present, object.name);
        has_all &= found != nullptr;
        if (object.is_table())
            has_tables &= found != nullptr && missing_feature(db, reference, *found).empty();
    }
    if (has_tables && has_all && outdated_view(db).empty()) return {};
    try {
        db.execute("BEGIN IMMEDIATE");
        supported_format(db, path); // Another process may have been faster.
        // A database that an application created keeps its own mark.
        if (db.integer_of("SELECT count(*) FROM sqlite_schema") == 0) db.execute(mark_file);
        if (schema_objects(db).empty()) remove_earlier_marker(db);
        drop_unusable_tables(db, path, reference);
        replace_outdated_view(db, reference);
        create_missing_objects(db, reference);
        db.execute("COMMIT");
        return {};
    } catch (const storage_fault&) {
        const std::string reason = sqlite3_errmsg(db.raw());
        const bool is_conflict = (sqlite3_errcode(db.raw()) & 0xFF) == SQLITE_ERROR;
        db.roll_back();
        if (has_tables)
            return "missing views, triggers or indexes could not be created (" + reason +
                   "); events can still be read, and the next start will try again";
        if (!is_conflict) throw;
        throw error(errc::foreign, path + ": cannot create or update streamld's tables: " + reason);
    }
}

std::string kept_secret(connection& db) {
    if (std::string secret = find_meta(db, "secret"); !secret.empty()) return secret;
    db.be_patient(std::chrono::seconds{1}); // The next start tries again.
    try {
        db.run(
            "INSERT OR IGNORE INTO streamld_meta (key, value) VALUES ('secret', ?1)", new_secret()
        );
    } catch (const storage_fault&) {
        return {};
    }
    return find_meta(db, "secret"); // Another process may have been faster.
}

std::string schema_script() {
    return "-- The streamld schema for SQLite 3.38 or later, version " +
           std::to_string(current_format) +
           ". Apply it to a file that has no streamld tables:\n--   streamld sql --engine sqlite | "
           "sqlite3 -bail <file>\n\nPRAGMA journal_mode = WAL;\nBEGIN IMMEDIATE;\n\n" +
           schema_sql() + record_format +
           "\n-- Marks the file as a streamld store. Omit this if the file belongs to your "
           "application.\n" +
           mark_file + "\nCOMMIT;\n";
}

} // namespace streamld::store::sqlite
