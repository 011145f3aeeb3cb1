#include "store/sqlite/file/database_file.hpp"

#include <sys/stat.h>

namespace streamld::store::sqlite {

std::uint64_t file_size(const std::string& path) noexcept {
    struct stat info {};

    return ::stat(path.c_str(), &info) == 0 ? static_cast<std::uint64_t>(info.st_size) : 0;
}

std::unique_ptr<connection> open_connection(const database_settings& settings, bool is_reader) {
    patience how_long;
    how_long.busy_timeout = settings.busy_timeout;
    return open_connection(settings, is_reader, std::move(how_long));
}

std::unique_ptr<connection>
open_connection(const database_settings& settings, bool is_reader, patience how_long) {
    auto db = std::make_unique<connection>(settings.path, std::move(how_long), false);
    // Checkpoints are the checkpointer's alone; on a writer's path they would make the publish
    // latency's tail. A backup copies free pages, so deleted events are overwritten.
    db->execute("PRAGMA synchronous = FULL;"
                "PRAGMA wal_autocheckpoint = 0;"
                "PRAGMA temp_store = MEMORY;"
                "PRAGMA secure_delete = ON;"
                "PRAGMA cache_size = -16000");
    db->execute(("PRAGMA journal_size_limit = " + std::to_string(settings.wal_bytes_kept)).c_str());
    if (is_reader) db->execute("PRAGMA query_only = 1");
    return db;
}

void write_probe(connection& db) {
    db.run("INSERT OR REPLACE INTO streamld_meta (key, value) VALUES ('write_probe', unixepoch())");
}

} // namespace streamld::store::sqlite
