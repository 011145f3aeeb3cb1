#include "store/sqlite/file/log_pages.hpp"

#include <sqlite3.h>

#include <cstddef>

namespace streamld::store::sqlite {

namespace {

// https://sqlite.org/walformat.html#the_wal_index_file_format
constexpr int index_block_bytes = 32768;
constexpr std::size_t used_at = 16 / sizeof(std::uint32_t);   // mxFrame
constexpr std::size_t salt_at = 32 / sizeof(std::uint32_t);   // aSalt[0]
constexpr std::size_t copied_at = 96 / sizeof(std::uint32_t); // nBackfill

sqlite3_file* main_file_of(connection& db) noexcept {
    sqlite3_file* file = nullptr;
    sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
    return file != nullptr && file->pMethods != nullptr ? file : nullptr;
}

} // namespace

log_pages pages_in_log(connection& db) noexcept {
    sqlite3_file* const file = main_file_of(db);
    if (file == nullptr || file->pMethods->iVersion < 2) return {};
    volatile void* block = nullptr;
    const int result = file->pMethods->xShmMap(file, 0, index_block_bytes, 0, &block);
    if (result != SQLITE_OK || block == nullptr) return {};
    const auto* words = static_cast<const volatile std::uint32_t*>(block);
    log_pages found;
    found.copied = words[copied_at];
    found.used = words[used_at];
    found.salt = words[salt_at];
    return found;
}

// Through SQLite's own descriptor, since closing another one would drop its locks.
void sync_database(connection& db) {
    sqlite3_file* const file = main_file_of(db);
    if (file == nullptr) return;
    const int result = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
    if (result != SQLITE_OK) db.fail(result);
}

} // namespace streamld::store::sqlite
