#include "store/sqlite/schema/migrate.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/sqlite/file/statistics.hpp"
#include "store/sqlite/schema/application_objects.hpp"

#include <sqlite3.h>

#include <filesystem>
#include <map>
#include <random>
#include <set>
#include <thread>

namespace streamld::store::sqlite {

namespace {

// The file and the memory in use each grow by one batch. A row counts for at least `row_bytes`.
constexpr std::int64_t batch_bytes = 1 << 20;
constexpr std::int64_t row_bytes = 64;
// How long a migration at startup waits for other programs to close the file.
constexpr std::chrono::seconds unused_timeout{2};

/// Returns the expression that computes a current column from a row in format 1, or null.
const char* converted_column(const std::string& table, const std::string& column) {
    static const std::map<std::string, const char*> expressions{
        {"streamld_deleted.change_number", "changed"},
        {"streamld_stream.change_number", "changed"},
        {"streamld_stream.last_published_at", "last_event_at"},
        // A closed stream had half a second added to its creation time.
        {"streamld_stream.created_at", "CAST(created_at AS INTEGER)"},
        {"streamld_stream.is_closed", "typeof(created_at) = 'real'"},
        // Any trim may have removed a snapshot.
        {"streamld_stream.has_trimmed_snapshot",
         "horizon > coalesce((SELECT d.head FROM streamld_deleted AS d WHERE d.name = "
         "source.name), 0)"},
        // is_checked was 1 + the millisecond. If the payload was not validated, it was 0 or the
        // character with the code 1024 + the millisecond.
        {"streamld_event.is_validated", "CAST(is_checked AS INTEGER) <> 0"},
        {"streamld_event.millisecond",
         "min(max(iif(typeof(is_checked) = 'text', unicode(is_checked) - 1024, is_checked - 1), "
         "0), 999)"},
    };
    const auto found = expressions.find(table + "." + column);
    return found == expressions.end() ? nullptr : found->second;
}

/// Selects the columns that `table` has in `target` from the table `source`, which may be missing.
std::string select_converted(
    connection& db, const std::string& source, connection& target, const std::string& table
) {
    constexpr const char* columns = R"(
        SELECT name, format('"%w"', name), coalesce(dflt_value, 'NULL') FROM pragma_table_info(?1))";
    constexpr const char* has_column =
        "SELECT 1 FROM pragma_table_info(?1, 'main') WHERE name = ?2";
    const bool exists = db.has_table(source.c_str());
    std::string sql;
    for (const auto row = target.query(columns, table); row->step();) {
        const auto [name, quoted, fallback] = row->get<std::string, std::string, std::string>();
        const char* const converted = exists ? converted_column(table, name) : nullptr;
        sql += sql.empty() ? "SELECT " : ", ";
        const std::string& stored = db.integer(has_column, source, name) ? quoted : fallback;
        sql += (converted != nullptr ? converted : stored) + " AS " + quoted;
    }
    return sql + (exists ? " FROM main." + source + " AS source" : " WHERE FALSE");
}

// Until the commit, the log holds a new version of every rewritten page. The file itself grows
// little, because the new tables reuse the pages of the old ones.
void require_free_space(connection& db, const std::string& path) {
    std::error_code unknown;
    const auto space = std::filesystem::space(path, unknown);
    if (unknown) return;
    const auto available = static_cast<std::int64_t>(space.available >> 20);
    const auto needed_for = [](std::int64_t bytes) { return 2 + ((bytes + bytes / 4) >> 20); };
    const auto pages = db.integer_of("PRAGMA page_count") - db.integer_of("PRAGMA freelist_count");
    auto needed = needed_for(pages * db.integer_of("PRAGMA page_size"));
    // Most of the file may belong to an application. Finding out reads every page.
    if (needed > available && sqlite3_compileoption_used("ENABLE_DBSTAT_VTAB") != 0)
        needed =
            needed_for(db.integer_of("SELECT sum(pgsize) FROM dbstat WHERE name GLOB '*streamld_*'")
            );
    if (needed <= available) return;
    throw error(
        errc::full,
        "migrating " + path + " requires " + std::to_string(needed) +
            " MiB of free disk space, but only " + std::to_string(available) +
            " MiB are available; the store was not changed"
    );
}

/// Renames each table whose definition has changed, creates the current schema, and moves the rows.
class format_conversion {
public:
    format_conversion(connection& db, const job_watch& watch) : db_(db), watch_(watch) {}

    format_conversion(const format_conversion&) = delete;
    format_conversion& operator=(const format_conversion&) = delete;

    void run(const std::string& path) {
        const auto old_objects = schema_objects(db_);
        for (const schema_object& table : reference_.objects) {
            if (!table.is_table()) continue;
            const schema_object* const old = find_object(old_objects, table.name);
            if (old != nullptr && old->sql != table.sql) rebuilt_.insert(table.name);
            if (old == nullptr && expects_table_in_format_1(db_, table.name))
                require_nothing_lost(db_, path, table.name);
        }
        progress_.total = static_cast<std::uint64_t>(
            db_.integer_of("SELECT sum(head - horizon) FROM streamld_stream")
        );
        report(watch_, progress_);
        require_free_space(db_, path);
        const auto broken_before = find_broken_objects(db_);
        rename_columns();
        const std::string users_objects = drop_dependent_objects();
        // In legacy mode, the user's views and triggers keep referring to the original names.
        execute("PRAGMA legacy_alter_table = ON");
        for (const std::string& table : rebuilt_)
            execute("ALTER TABLE " + table + " RENAME TO " + old_name(table));
        execute("PRAGMA legacy_alter_table = OFF");
        create_missing_objects(db_, reference_);
        // Streams refer to deletions, and the journal refers to streams.
        for (const char* table : {"streamld_deleted", "streamld_stream", "streamld_journal"})
            if (rebuilt_.erase(table) > 0) move_table(table);
        for (const std::string& table : rebuilt_)
            move_table(table);
        execute(
            std::string(embedded_sql("sqlite/sql/migrations/from_format_1.sql")) + users_objects
        );
        require_working_objects(path, broken_before);
    }

private:
    void require_working_objects(
        const std::string& path, const std::map<std::string, std::string>& broken_before
    ) {
        std::string names;
        for (const auto& [object, reason] : find_broken_objects(db_))
            if (!broken_before.contains(object))
                names.append(names.empty() ? "the " : " and the ")
                    .append(object)
                    .append(" (")
                    .append(reason) += ')';
        if (names.empty()) return;
        throw error(
            errc::foreign,
            path + " was not migrated, because that would break " + names +
                ". Name the columns of streamld's views in its SQL, and use only documented ones; "
                "see docs/operations/upgrade.md"
        );
    }

    static std::string old_name(const std::string& table) { return table + "_in_format_1"; }

    void execute(const std::string& sql) { db_.execute(sql.c_str()); }

    // This makes SQLite update the user's views, triggers and indexes. With writable_schema, it
    // skips those that are already broken. converted_column() still needs the old names.
    void rename_columns() {
        execute(R"(
            PRAGMA writable_schema = ON;
            ALTER TABLE streamld_stream RENAME changed TO change_number;
            ALTER TABLE streamld_stream ADD changed AS (change_number);
            ALTER TABLE streamld_stream RENAME last_event_at TO last_published_at;
            ALTER TABLE streamld_stream ADD last_event_at AS (last_published_at);
            ALTER TABLE streamld_event RENAME is_checked TO is_validated;
            ALTER TABLE streamld_event ADD is_checked AS (is_validated);
            PRAGMA writable_schema = OFF)");
    }

    /// Returns the SQL that recreates the user's own triggers and indexes on our tables and views.
    std::string drop_dependent_objects() {
        static const std::set<std::string> obsolete{
            "streamld_copy_deleted",
            "streamld_journal_end",
            "streamld_journal_events",
            "streamld_publish_closed",
            "streamld_publish_promote",
            "streamld_stream_made",
            "streamld_stream_renewed",
            "streamld_stream_renumber",
            "streamld_stream_reopen",
        };
        std::string users_objects;
        for (const schema_object& object : schema_objects(db_)) {
            if (object.is_table() || find_object(reference_.objects, object.table) == nullptr)
                continue;
            if (object.type == "index" && !rebuilt_.contains(object.table)) continue;
            if (find_object(reference_.objects, object.name) == nullptr &&
                !obsolete.contains(object.name))
                users_objects += object.sql + "\n;";
            execute(*db_.first<std::string>(
                R"(SELECT format('DROP %s IF EXISTS "%w"', ?1, ?2))", object.type, object.name
            ));
        }
        return users_objects;
    }

    void move_table(const std::string& table) {
        constexpr const char* add_users_columns = R"(
            SELECT group_concat(
                format('ALTER TABLE %s ADD "%w" %s DEFAULT %s', ?1, name, type, coalesce(dflt_value, 'NULL')), ';')
            FROM pragma_table_info(?2)
            WHERE name NOT IN (SELECT name FROM pragma_table_info(?1)) AND name <> 'changed')";
        const std::string source = old_name(table);
        execute(db_.first<std::string>(add_users_columns, table, source).value_or(""));
        const std::string copy = "INTO " + table + " " + select_converted(db_, source, db_, table);
        if (table == "streamld_event")
            move_events(source, "INSERT " + copy);
        else if (table == "streamld_journal")
            move_journal(source);
        else if (table == "streamld_meta")
            execute(
                "REPLACE " + copy +
                " WHERE key NOT IN ('schema_version', 'additions', 'deleted_at', 'probe')"
            );
        else
            execute("INSERT " + copy);
        execute("DROP TABLE " + source);
    }

    /// Calls `copy` with the last rowid of each batch, and deletes the batch to free its pages.
    void move_in_batches(
        const std::string& source,
        const std::string& largest_column,
        const std::function<void(std::int64_t)>& copy
    ) {
        statement sizes(
            db_, "SELECT rowid, length(" + largest_column + ") FROM " + source + " ORDER BY rowid"
        );
        statement remove(db_, "DELETE FROM " + source + " WHERE rowid <= ?1");
        for (;;) {
            std::optional<std::int64_t> last;
            for (auto left = batch_bytes; left > 0 && sizes.step();) {
                const auto [rowid, bytes] = sizes.get<std::int64_t, std::int64_t>();
                last = rowid;
                left -= row_bytes + bytes;
            }
            sizes.reset();
            if (!last) return;
            copy(*last);
            remove.bind(1, *last).run();
            report(watch_, progress_);
        }
    }

    void move_events(const std::string& source, const std::string& copy) {
        statement insert(db_, copy + " WHERE rowid <= ?1");
        statement unwrap(
            db_,
            R"(
            INSERT INTO streamld_unwrap
            SELECT id, CAST(payload AS BLOB), content_type GLOB '*+json'
            FROM )" +
                source + R"(
            WHERE rowid <= ?1 AND content_type IN (
                'application/vnd.streamld.attributed', 'application/vnd.streamld.attributed+json'))"
        );
        move_in_batches(source, "payload", [&](std::int64_t last) {
            insert.bind(1, last).run();
            progress_.done = std::min(progress_.done + db_.changes(), progress_.total);
            unwrap.bind(1, last).run();
        });
    }

    // A gateway of the first release could reopen a closed stream. The row of that close is dead,
    // and deleting it later would break the links, so it is left out.
    void move_journal(const std::string& source) {
        statement insert(db_, R"(
            INSERT INTO streamld_add_entry
            SELECT position, stream, previous, head, kind
            FROM )" + source + R"( AS j
            WHERE rowid <= ?1
                AND (kind <> 1 OR head >= coalesce((SELECT head FROM streamld_stream WHERE name = j.stream), 0))
            ORDER BY rowid)");
        move_in_batches(source, "stream", [&](std::int64_t last) { insert.bind(1, last).run(); });
    }

    connection& db_;
    const job_watch& watch_;
    const reference_schema reference_;
    std::set<std::string> rebuilt_;
    job_progress progress_;
};

/// Returns false if `must_be_unused` is set and another connection has the file open.
bool try_migration(const std::string& path, bool must_be_unused, const job_watch& watch) {
    connection db(path, {}, false);
    if (stored_format(db) != 1) return true;
    db.execute("PRAGMA synchronous = FULL; PRAGMA secure_delete = ON; PRAGMA foreign_keys = OFF;"
               "PRAGMA temp_store = MEMORY; PRAGMA cache_size = -64000");
    ignore_statistics(db);
    // Every connection to a database in WAL mode holds a shared lock, even while it is idle.
    if (must_be_unused) {
        db.execute("PRAGMA locking_mode = EXCLUSIVE");
        db.be_patient({});
    }
    try {
        db.execute("BEGIN EXCLUSIVE");
    } catch (const storage_fault& fault) {
        if (must_be_unused && fault.which() == errc::busy) return false;
        throw;
    }
    if (stored_format(db) == 1) convert_format_1(db, path, watch);
    db.execute("COMMIT");
    return true;
}

} // namespace

error migration_required(const std::string& path, const std::string& reason) {
    return error(
        errc::foreign,
        path + " is in storage format 1 and must be migrated" + reason +
            ". Stop all older gateways, make a backup, and run: streamld migrate " + path +
            " (if this file is a backup, migrate a copy of it)"
    );
}

bool expects_table_in_format_1(connection& db, const std::string& table) {
    static const std::map<std::string, int> added_by{
        {"streamld_stream", 0},
        {"streamld_event", 0},
        {"streamld_consumer", 0},
        {"streamld_idempotency", 0},
        {"streamld_journal", 6},
        {"streamld_attribute", 7},
        {"streamld_rule", 7},
        {"streamld_deleted", 8},
        {"streamld_spare_id", 8},
        {"streamld_schema_rule", 10},
    };
    constexpr const char* sql = "SELECT value FROM streamld_meta WHERE key = 'additions'";
    const std::int64_t additions = db.has_table("streamld_meta") ? db.integer_of(sql) : 0;
    return added_by.contains(table) && added_by.at(table) <= additions;
}

void view_as_current_format(connection& db) {
    reference_schema reference;
    for (const schema_object& table : reference.objects) {
        if (!table.is_table()) continue;
        // A lost table must not look like an empty one.
        if (!db.has_table(table.name.c_str()) && expects_table_in_format_1(db, table.name))
            continue;
        const std::string select = select_converted(db, table.name, reference.db, table.name);
        db.execute(("CREATE TEMP VIEW " + table.name + " AS " + select).c_str());
    }
}

void convert_format_1(connection& db, const std::string& path, const job_watch& watch) {
    try {
        format_conversion(db, watch).run(path);
    } catch (const storage_fault&) {
        const int code = sqlite3_errcode(db.raw()) & 0xFF;
        if (code != SQLITE_ERROR && code != SQLITE_CONSTRAINT) throw;
        throw error(errc::foreign, path + " cannot be migrated: " + sqlite3_errmsg(db.raw()));
    }
}

void migrate_file(const std::string& path, bool must_be_unused, const job_watch& watch) {
    const auto deadline = std::chrono::steady_clock::now() + unused_timeout;
    while (!try_migration(path, must_be_unused, watch)) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw migration_required(
                path, ", but another program has it open, which may be an older gateway"
            );
        // Two gateways that start together see each other, so they must retry at different times.
        std::this_thread::sleep_for(std::chrono::milliseconds(10 + std::random_device()() % 90));
    }
}

} // namespace streamld::store::sqlite
