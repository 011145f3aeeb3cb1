#include "store/sqlite/admin/outside.hpp"

#include "store/sqlite/file/file_rights.hpp"
#include "store/sqlite/file/statistics.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/schema/prepare_database.hpp"

#include <sqlite3.h>

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

void require_readable_file(const std::string& path) {
    std::error_code failure;
    const auto status = std::filesystem::status(path, failure);
    if (!std::filesystem::status_known(status))
        throw error(errc::unavailable, path + " cannot be read: " + failure.message());
    if (!std::filesystem::exists(status)) throw error(errc::foreign, path + " does not exist");
    if (std::filesystem::is_directory(status))
        throw error(errc::foreign, path + " is a directory; specify the file in it");
    if (!std::filesystem::is_regular_file(status))
        throw error(errc::foreign, path + " is a pipe or a device; SQLite requires a regular file");
    if (::access(path.c_str(), R_OK) != 0)
        throw error(errc::unavailable, path + " cannot be read: " + std::strerror(errno));
}

bool can_be_written(const std::string& path) {
    return ::access(path.c_str(), W_OK) == 0 &&
           ::access(folder_of_file(path).c_str(), W_OK | X_OK) == 0;
}

std::int64_t count_store_tables(connection& db) {
    return db.integer_of("SELECT count(*) FROM sqlite_schema WHERE name = 'streamld_meta'");
}

/// The last connection that may write takes the -wal and -shm away when it closes; one that may
/// only read would leave them behind.
std::unique_ptr<connection> open_writable_to_read(const std::string& path) {
    const bool has_log = file_size(path + "-wal") > 0;
    auto db = std::make_unique<connection>(path, patience{}, false);
    if (has_log) sqlite3_db_config(db->raw(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    ignore_statistics(*db);
    return db;
}

std::unique_ptr<connection> open_read_only(const std::string& path) {
    try {
        auto db = std::make_unique<connection>(path, patience{}, file_access::read_only);
        static_cast<void>(count_store_tables(*db));
        return db;
    } catch (const storage_fault& fault) {
        // In a folder that cannot be written SQLite cannot make the -shm that a file in WAL mode
        // needs. Without a -wal there is nothing that it would be for.
        const bool has_log = std::filesystem::exists(path + "-wal");
        if (has_log || fault.which() != errc::unavailable) throw;
    }
    return std::make_unique<connection>(path, patience{}, file_access::immutable);
}

void sync_path(const std::string& path, int flags) {
    const int file = ::open(path.c_str(), flags | O_CLOEXEC);
    if (file < 0) throw error(errc::unavailable, path + ": " + std::strerror(errno));
    const int failed = ::fsync(file) == 0 ? 0 : errno;
    ::close(file);
    // Some file systems have no fsync() for folders.
    if (failed != 0 && failed != EINVAL)
        throw error(errc::unavailable, path + " was not written: " + std::strerror(failed));
}

} // namespace

held_snapshot::held_snapshot(connection& db) : db_(db) {
    db_.execute("BEGIN");
    static_cast<void>(db_.integer_of("SELECT count(*) FROM sqlite_schema"));
}

error fault_at(const std::string& path, const storage_fault& fault) {
    if (fault.which() == errc::corrupt)
        return error(errc::corrupt, path + " is not a SQLite database, or it is damaged");
    return error(fault.which(), path + ": " + fault.for_log());
}

std::unique_ptr<connection> open_store_to_read(const std::string& path) {
    require_readable_file(path);
    try {
        auto db = can_be_written(path) ? open_writable_to_read(path) : open_read_only(path);
        db->execute("PRAGMA temp_store = MEMORY; PRAGMA cache_size = -16000");
        if (count_store_tables(*db) == 0)
            throw error(errc::foreign, path + " is a database without the tables of streamld");
        if (stored_format(*db) == 1) view_as_current_format(*db);
        db->execute("PRAGMA query_only = 1");
        return db;
    } catch (const storage_fault& fault) {
        throw fault_at(path, fault);
    }
}

void require_openable(const std::string& path) {
    require_fit_place(path);
    if (!std::filesystem::exists(path)) return;
    require_readable_file(path);
    try {
        const auto db = open_writable_to_read(path);
        require_fit_database(*db, path);
        supported_format(*db, path);
    } catch (const storage_fault& fault) {
        throw fault_at(path, fault);
    }
}

void make_durable(const std::string& path) {
    sync_path(path, O_RDONLY);
    sync_path(folder_of_file(path), O_RDONLY | O_DIRECTORY);
}

} // namespace streamld::store::sqlite
