#include "store/sqlite/schema.hpp"

#include "store/common/secret.hpp"
#include "store/sqlite/journal_queries.hpp"
#include "store/sqlite/migrations.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/statistics.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t application_id = 0x53744C44; // "StLD"

/// A table, index, view or trigger, as SQLite's catalogue has it.
struct schema_part {
    std::string type;
    std::string name;
    std::string sql;
    int addition = 0; // The one that brings it; 0: the schema itself.

    [[nodiscard]] bool is_table() const { return type == "table"; }
};

// In the order in which they were made, so that each finds what it refers to.
std::vector<schema_part> parts_in(connection& db) {
    statement query(
        db,
        "SELECT type, name, sql FROM sqlite_schema "
        "WHERE name GLOB 'streamld_*' AND sql IS NOT NULL ORDER BY rowid"
    );
    std::vector<schema_part> parts;
    while (query.step()) {
        schema_part& added = parts.emplace_back();
        added.type = query.bytes(0);
        added.name = query.bytes(1);
        added.sql = query.bytes(2);
    }
    return parts;
}

const schema_part* find_part(const std::vector<schema_part>& parts, const std::string& name) {
    const auto found = std::find_if(parts.begin(), parts.end(), [&](const schema_part& part) {
        return part.name == name;
    });
    return found == parts.end() ? nullptr : &*found;
}

void run_scripts(connection& db, std::span<const migration> scripts, int after) {
    for (const auto& step : scripts)
        if (step.version > after) db.execute(std::string(step.sql).c_str());
}

/// What the engine needs of a table, in words.
std::vector<std::string> features_of(connection& db, const std::string& table) {
    statement query(
        db,
        "SELECT 'the column ' || name FROM pragma_table_info(?1) "
        "UNION ALL "
        "SELECT 'the INTEGER PRIMARY KEY ' || name FROM pragma_table_info(?1) "
        "WHERE pk = 1 AND upper(type) = 'INTEGER' "
        "AND NOT EXISTS (SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk') "
        "UNION ALL "
        "SELECT 'the key (' || group_concat(i.name, ', ') || ')' "
        "FROM pragma_index_list(?1) AS l JOIN pragma_index_info(l.name) AS i "
        "WHERE l.\"unique\" AND NOT l.partial GROUP BY l.name"
    );
    query.bind_text(1, table);
    std::vector<std::string> features;
    while (query.step())
        features.emplace_back(query.bytes(0));
    return features;
}

int newest_of(std::span<const migration> scripts) {
    return scripts.empty() ? 0 : scripts.back().version;
}

// Kept in a table, since PRAGMA user_version belongs to the application that shares the file.
int number_in_meta(connection& db, std::string_view key) {
    if (find_part(parts_in(db), "streamld_meta") == nullptr) return 0;
    statement query(db, "SELECT value FROM streamld_meta WHERE key = ?1");
    query.bind_text(1, key);
    return query.step() ? static_cast<int>(query.integer(0)) : 0;
}

void save_in_meta(connection& db, std::string_view key, int number) {
    statement save(db, "INSERT OR REPLACE INTO streamld_meta (key, value) VALUES (?1, ?2)");
    save.bind_text(1, key).bind(2, std::int64_t{number}).run();
}

void refuse_newer(connection& db, const std::string& path) {
    const int version = number_in_meta(db, "schema_version");
    const int newest = newest_of(migrations());
    if (version <= newest) return;
    throw error(
        errc::foreign,
        path + " has schema version " + std::to_string(version) +
            ", but the newest version that this program supports is " + std::to_string(newest) +
            "; use a newer streamld"
    );
}

bool has_rows(connection& db, const std::string& table) {
    return db.integer_of("SELECT EXISTS (SELECT 1 FROM \"" + table + "\")") != 0;
}

// ---------------------------------------------------------------- a file that is being opened

/// Brings one file up to date inside a transaction.
class schema_repair {
public:
    schema_repair(connection& db, const std::string& path)
        : db_(db), path_(path), blueprint_(":memory:", {}, true) {
        run_scripts(blueprint_, migrations(), 0);
        wanted_ = parts_in(blueprint_);
        for (const migration& step : additions()) {
            blueprint_.execute(std::string(step.sql).c_str());
            auto parts = parts_in(blueprint_);
            for (schema_part& part : parts) {
                const schema_part* const earlier = find_part(wanted_, part.name);
                part.addition = earlier == nullptr ? step.version : earlier->addition;
            }
            wanted_ = std::move(parts);
        }
    }

    [[nodiscard]] bool has_tables() {
        const int last = number_in_meta(db_, "additions");
        const auto present = parts_in(db_);
        return number_in_meta(db_, "schema_version") == newest_of(migrations()) &&
               std::all_of(wanted_.begin(), wanted_.end(), [&](const schema_part& part) {
                   if (!part.is_table()) return true;
                   const schema_part* const found = find_part(present, part.name);
                   if (found == nullptr) return part.addition > last;
                   return missing_in(part, *found).empty();
               });
    }

    [[nodiscard]] bool has_additions() {
        const int last = number_in_meta(db_, "additions");
        // A newer program may have done away with a part that this one knows.
        if (last > newest_of(additions())) return true;
        const auto present = parts_in(db_);
        return last == newest_of(additions()) &&
               std::all_of(wanted_.begin(), wanted_.end(), [&](const schema_part& part) {
                   return find_part(present, part.name) != nullptr;
               });
    }

    void make_tables() {
        const bool is_empty_file = db_.integer_of("SELECT count(*) FROM sqlite_schema") == 0;
        const int version = number_in_meta(db_, "schema_version");
        // Tools that copy a schema leave out the row with its version: then there are tables, but
        // no number.
        if (version > 0 || parts_in(db_).empty()) run_scripts(db_, migrations(), version);
        remove_unfit_tables();
        create_missing(true);
        save_in_meta(db_, "schema_version", newest_of(migrations()));
        // A database that somebody else began keeps its own mark.
        if (is_empty_file)
            db_.execute(("PRAGMA application_id = " + std::to_string(application_id)).c_str());
    }

    void make_additions() {
        create_missing(true);
        create_missing(false); // First, since the scripts refer to earlier parts.
        run_scripts(db_, additions(), number_in_meta(db_, "additions"));
        db_.execute(queries::complete_journal);
        save_in_meta(db_, "additions", newest_of(additions()));
    }

private:
    /// What a table lacks of ours; empty: nothing.
    std::string missing_in(const schema_part& own, const schema_part& found) {
        if (own.sql == found.sql) return {};
        const auto present = features_of(db_, found.name);
        for (const std::string& feature : features_of(blueprint_, own.name))
            if (std::find(present.begin(), present.end(), feature) == present.end()) return feature;
        return {};
    }

    // Some tools write the tables their own way, without the keys that we need. Such a table is
    // made anew, if there is nothing in it.
    void remove_unfit_tables() {
        for (const schema_part& found : parts_in(db_)) {
            const schema_part* const own = find_part(wanted_, found.name);
            if (own == nullptr || !own->is_table() || !found.is_table()) continue;
            const std::string missing = missing_in(*own, found);
            if (missing.empty()) continue;
            if (has_rows(db_, found.name))
                refuse_copy("its table " + found.name + " lacks " + missing);
            db_.execute(("DROP TABLE \"" + found.name + "\"").c_str());
        }
    }

    [[noreturn]] void refuse_copy(const std::string& reason) const {
        throw error(
            errc::foreign,
            path_ + " is not a complete copy of a store: " + reason +
                ". Copy the entire store with `streamld backup` or sqlite3's .dump"
        );
    }

    void create_missing(bool are_tables) {
        const auto present = parts_in(db_);
        for (const schema_part& part : wanted_) {
            if (part.is_table() != are_tables || find_part(present, part.name) != nullptr) continue;
            if (are_tables) require_no_loss(part, present);
            db_.execute(part.sql.c_str());
        }
    }

    // An empty table in place of a lost one would be a silent loss, unless there was nothing to
    // lose.
    void require_no_loss(const schema_part& table, const std::vector<schema_part>& present) {
        if (table.name == "streamld_meta" || table.addition > number_in_meta(db_, "additions"))
            return;
        for (const char* const other : {"streamld_stream", "streamld_event"}) {
            if (find_part(present, other) == nullptr || !has_rows(db_, other)) continue;
            refuse_copy("the table " + table.name + " and its data are missing");
        }
    }

    connection& db_;
    const std::string& path_;
    connection blueprint_; // In memory: all that a store of this program's version has.
    std::vector<schema_part> wanted_;
};

std::string complete_schema(connection& db, const std::string& path) {
    refuse_newer(db, path);
    remove_statistics(db);
    schema_repair repair(db, path);
    const bool can_serve = repair.has_tables();
    if (can_serve && repair.has_additions()) return {};
    try {
        db.execute("BEGIN IMMEDIATE");
        // Another process may have been faster, so all is looked at again under the lock.
        refuse_newer(db, path);
        if (!repair.has_tables()) repair.make_tables();
        if (!repair.has_additions()) repair.make_additions();
        db.execute("COMMIT");
        return {};
    } catch (const storage_fault&) {
        if (!can_serve) throw;
        const std::string reason = sqlite3_errmsg(db.raw());
        db.roll_back();
        return "the tables, views and triggers could not be brought up to date (" + reason +
               "); events can still be read, and the update will be retried";
    }
}

std::string find_secret(connection& db) {
    statement query(db, queries::find_secret);
    return query.step() ? std::string{query.bytes(0)} : std::string{};
}

} // namespace

std::string prepare_schema(connection& db, const std::string& path) {
    try {
        return complete_schema(db, path);
    } catch (const storage_fault&) {
        if ((sqlite3_errcode(db.raw()) & 0xFF) != SQLITE_ERROR) throw;
        // No fault of the storage: something in the file is in the way of a statement of ours.
        throw error(
            errc::foreign,
            path + ": cannot create or update streamld's tables: " + sqlite3_errmsg(db.raw())
        );
    }
}

void make_additions(connection& db, const std::string& path) {
    schema_repair(db, path).make_additions();
}

std::string kept_secret(connection& db) {
    std::string known = find_secret(db);
    if (!known.empty()) return known;
    db.be_patient(std::chrono::seconds{1}); // The next start tries again.
    try {
        const std::string made = new_secret();
        statement save(db, queries::save_secret);
        save.bind_text(1, made).run();
    } catch (const storage_fault&) {
        return {};
    }
    return find_secret(db); // Another process may have been faster.
}

void require_known_version(connection& db, const std::string& path) {
    refuse_newer(db, path);
}

std::string schema_script() {
    const std::string version = std::to_string(newest_of(migrations()));
    std::string script =
        "-- The streamld schema for SQLite 3.38 or later, version " + version +
        ". Apply it to a file that has no streamld tables:\n--   streamld sql --engine sqlite | "
        "sqlite3 -bail <file>\n\nPRAGMA journal_mode = WAL;\nBEGIN IMMEDIATE;\n\n";
    for (const auto& step : migrations())
        script += std::string(step.sql) + "\n";
    for (const auto& step : additions())
        script += std::string(step.sql) + "\n";
    return script + "INSERT INTO streamld_meta (key, value)\nVALUES ('schema_version', " + version +
           "), ('additions', " + std::to_string(newest_of(additions())) +
           ");\n\n-- Marks the file as a streamld store. Omit this if the file belongs to your "
           "application.\nPRAGMA application_id = " +
           std::to_string(application_id) + ";\n\nCOMMIT;\n";
}

} // namespace streamld::store::sqlite
