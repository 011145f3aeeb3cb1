#include "store/sqlite/file/statistics.hpp"

#include <string>

namespace streamld::store::sqlite {

namespace {

// Statistics only affect speed, so nothing waits long to remove them.
constexpr std::chrono::milliseconds statistics_lock_timeout{250};

/// Returns the statements that delete the statistics, or an empty string if there are none.
std::string statistics_deletions(connection& db) {
    std::string deletions;
    statement tables(
        db, "SELECT name FROM sqlite_schema WHERE name IN ('sqlite_stat1', 'sqlite_stat4')"
    );
    while (tables.step()) {
        const auto rows = "FROM " + tables.get<std::string>() + " WHERE tbl GLOB 'streamld_*'";
        if (db.integer_of("SELECT 1 " + rows) != 0) deletions += "DELETE " + rows + ";";
    }
    return deletions;
}

/// `ending` must end the transaction. A storage fault is left for the caller's next statement to
/// report.
bool delete_statistics(connection& db, const char* ending) {
    const auto usual_timeout = db.be_patient(statistics_lock_timeout);
    bool is_done = true;
    try {
        const auto deletions = statistics_deletions(db);
        // A connection reads statistics only when it loads the schema, which RESET forces.
        if (!deletions.empty())
            db.execute(("BEGIN IMMEDIATE;" + deletions + "PRAGMA writable_schema = RESET;" + ending)
                           .c_str());
    } catch (const storage_fault&) {
        db.roll_back();
        is_done = false;
    }
    db.be_patient(usual_timeout);
    return is_done;
}

} // namespace

bool remove_statistics(connection& db) {
    // The view only changes the schema's version, so that other connections load it again.
    return delete_statistics(
        db, "CREATE VIEW streamld_reload AS SELECT 1; DROP VIEW streamld_reload; COMMIT"
    );
}

void ignore_statistics(connection& db) {
    // The query loads the schema while the rows are absent, and the rollback does not unload it.
    delete_statistics(db, "SELECT 1 FROM sqlite_schema LIMIT 1; ROLLBACK");
}

} // namespace streamld::store::sqlite
