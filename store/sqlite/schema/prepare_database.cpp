#include "store/sqlite/schema/prepare_database.hpp"

#include "store/sqlite/file/file_rights.hpp"
#include "store/sqlite/schema/migrate.hpp"

#include <sqlite3.h>

#include <filesystem>
#include <sys/vfs.h>
#include <thread>

namespace streamld::store::sqlite {

namespace {

// The name of a network file system, or null. WAL's shared memory does not work over one.
const char* network_file_system(const std::string& path) {
    struct statfs info {};

    if (::statfs(path.c_str(), &info) != 0) return nullptr;
    switch (static_cast<std::uint32_t>(info.f_type)) {
    case 0x6969:
        return "NFS";
    case 0xFF534D42:
        return "CIFS";
    case 0xFE534D42:
        return "SMB2";
    case 0x517B:
        return "SMB";
    case 0x01021997:
        return "9p";
    case 0x5346414F:
        return "AFS";
    case 0x73757245:
        return "Coda";
    case 0x00C36400:
        return "Ceph";
    case 0x0BD00BD0:
        return "Lustre";
    default:
        return nullptr;
    }
}

void refuse_network(const std::string& path) {
    const char* kind = network_file_system(folder_of_file(path));
    if (kind == nullptr) kind = network_file_system(path);
    if (kind == nullptr) return;
    throw error(
        errc::foreign,
        path + " is on a network file system (" + kind +
            "), where SQLite's write-ahead log is not safe"
    );
}

// SQLite silently opens a database, -wal or -shm read-only if it may not write it, and every
// publish would then fail. It reports this only for the database.
void refuse_read_only(connection& db, const std::string& path) {
    const std::string causes = missing_file_rights(path);
    if (!causes.empty()) throw error(errc::unavailable, causes);
    if (sqlite3_db_readonly(db.raw(), "main") != 0)
        throw error(errc::unavailable, path + " cannot be written");
}

void refuse_other_encoding(connection& db, const std::string& path) {
    if (db.text_of("PRAGMA encoding") == "UTF-8") return;
    throw error(
        errc::foreign, path + " is not a UTF-8 database; streamld requires the UTF-8 encoding"
    );
}

// Switching the journal mode needs the file alone for a moment and does not wait for it by itself.
void use_write_ahead_log(
    connection& db, const std::string& path, std::chrono::milliseconds patience_time
) {
    const auto until = std::chrono::steady_clock::now() + patience_time;
    for (;;) {
        try {
            if (db.text_of("PRAGMA journal_mode = WAL") == "wal") return;
            throw error(errc::foreign, path + " cannot use a write-ahead log on this file system");
        } catch (const storage_fault& fault) {
            if (fault.which() != errc::busy || std::chrono::steady_clock::now() >= until) throw;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
}

/// What keeps this user from a file there; empty: nothing that names and rights tell.
std::string obstacle_at(const std::string& path) {
    std::error_code none;
    const std::string folder = folder_of_file(path);
    if (std::filesystem::is_directory(path, none))
        return path + " is a directory; specify a file in it";
    if (!std::filesystem::exists(folder, none) && !none)
        return path + " cannot be created because there is no directory " + folder +
               "; create it with: mkdir -p " + folder;
    return missing_right(path);
}

std::string for_operator(const error& fault, const std::string& path) {
    if (fault.which() == errc::corrupt) return path + " is not a SQLite database, or it is damaged";
    const std::string obstacle = obstacle_at(path);
    if (!obstacle.empty()) return obstacle;
    if (fault.which() == errc::unavailable) return path + " cannot be opened for writing";
    return path + ": " + classify(fault).for_log();
}

/// Also creates the file, and refuses one that this program cannot use.
bool is_in_format_1(const std::string& path, const patience& how_long) {
    connection db(path, how_long, true);
    require_fit_database(db, path);
    return supported_format(db, path) == 1;
}

} // namespace

void require_fit_place(const std::string& path) {
    refuse_network(path);
    const std::string obstacle = obstacle_at(path);
    if (!obstacle.empty()) throw error(errc::unavailable, obstacle);
}

void require_fit_database(connection& db, const std::string& path) {
    refuse_read_only(db, path);
    refuse_other_encoding(db, path);
}

database_settings prepare_database(const std::string& path, const open_options& options) {
    refuse_network(path);
    database_settings settings;
    settings.may_migrate = options.may_migrate;
    settings.busy_timeout = options.busy_timeout;
    settings.wal_bytes_kept = static_cast<std::int64_t>(options.wal_bytes_max / 4);
    patience how_long;
    how_long.busy_timeout = options.busy_timeout;
    make_shareable_file(path);
    try {
        if (is_in_format_1(path, how_long)) {
            if (!options.may_migrate) throw migration_required(path);
            migrate_file(path, true, options.migration_watch);
        }
        connection db(path, std::move(how_long), true);
        use_write_ahead_log(db, path, options.busy_timeout);
        db.execute("PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 0");
        settings.schema_note = prepare_schema(db, path);
        settings.secret = kept_secret(db);
        settings.path = sqlite3_db_filename(db.raw(), "main");
    } catch (const storage_fault& fault) {
        const bool is_not_a_store = fault.which() == errc::corrupt;
        throw error(is_not_a_store ? errc::foreign : fault.which(), for_operator(fault, path));
    }
    return settings;
}

} // namespace streamld::store::sqlite
