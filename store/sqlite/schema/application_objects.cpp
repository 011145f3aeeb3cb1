#include "store/sqlite/schema/application_objects.hpp"

#include "store/sqlite/schema/schema.hpp"

#include <sqlite3.h>

#include <string_view>

namespace streamld::store::sqlite {

namespace {

// A trigger on a view belongs to the schema, because a write to that view needs it.
constexpr const char* select_schema_copy = R"(
    SELECT sql
    FROM main.sqlite_schema AS o
    WHERE sql IS NOT NULL
        AND (type <> 'trigger' OR tbl_name COLLATE NOCASE IN (SELECT name FROM main.sqlite_schema WHERE type = 'view'))
    ORDER BY type = 'trigger', type = 'index', rowid)";

constexpr const char* select_application_objects = R"(
    SELECT type, name, tbl_name, sql
    FROM main.sqlite_schema
    WHERE type IN ('trigger', 'view') AND sql LIKE '%streamld%'
        AND NOT (name GLOB 'streamld_*' AND tbl_name GLOB 'streamld_*'))";

// One statement for each kind of write, because each compiles only the triggers of its kind.
constexpr const char* select_writes = R"(
    SELECT format('INSERT INTO "%w" DEFAULT VALUES', ?1)
    UNION ALL
    SELECT format('DELETE FROM "%w"', ?1)
    UNION ALL
    SELECT format('UPDATE "%w" SET %s', ?1, group_concat(format('"%w" = NULL', name)))
    FROM pragma_table_info(?1))";

/// A copy of a schema in memory, with placeholders for the application's functions and collations.
class schema_copy {
public:
    explicit schema_copy(connection& source) {
        sqlite3_collation_needed(db_.raw(), nullptr, [](void*, sqlite3* db, int, const char* name) {
            const auto compare = [](void*, int, const void*, int, const void*) { return 0; };
            sqlite3_create_collation(db, name, SQLITE_UTF8, nullptr, compare);
        });
        for (statement objects(source, select_schema_copy); objects.step();)
            error_of(objects.get<std::string>());
    }

    std::string view_error(std::string_view name) {
        return error_of(
            *db_.first<std::string>(R"(SELECT format('EXPLAIN SELECT * FROM "%w"', ?1))", name)
        );
    }

    std::string trigger_errors(std::string_view table, const std::string& definition) {
        db_.execute("BEGIN");
        error_of(definition);
        std::string errors;
        try {
            for (const auto write = db_.query(select_writes, table); write->step();) {
                const std::string error = error_of("EXPLAIN " + write->get<std::string>());
                if (!error.empty() && !error.starts_with("cannot modify")) errors += "; " + error;
            }
        } catch (const storage_fault&) {
            // The trigger is on a view that is broken itself.
        }
        db_.roll_back();
        return errors.erase(0, 2);
    }

private:
    std::string error_of(const std::string& sql) {
        constexpr std::string_view missing = "no such function: ";
        const auto do_nothing = [](sqlite3_context*, int, sqlite3_value**) {};
        for (std::string previous;;) {
            if (sqlite3_exec(db_.raw(), sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK)
                return {};
            std::string error = sqlite3_errmsg(db_.raw());
            if (!error.starts_with(missing) || std::exchange(previous, error) == error)
                return error;
            const char* const name = error.c_str() + missing.size();
            const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
            sqlite3_create_function(
                db_.raw(), name, -1, flags, nullptr, do_nothing, nullptr, nullptr
            );
        }
    }

    connection db_{":memory:", {}, true};
};

} // namespace

std::map<std::string, std::string> find_broken_objects(connection& db) {
    schema_copy copy(db);
    std::map<std::string, std::string> broken;
    for (statement objects(db, select_application_objects); objects.step();) {
        const auto object = objects.get<schema_object>();
        const std::string error = object.type == "view"
                                      ? copy.view_error(object.name)
                                      : copy.trigger_errors(object.table, object.sql);
        if (!error.empty()) broken[object.type + ' ' + object.name] = error;
    }
    return broken;
}

} // namespace streamld::store::sqlite
