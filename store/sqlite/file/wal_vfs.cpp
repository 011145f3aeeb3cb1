#include "store/sqlite/file/wal_vfs.hpp"

#include <sqlite3.h>

#include <cstring>
#include <new>
#include <span>

namespace streamld::store::sqlite {

namespace {

// This is the largest page size, so every VFS accepts it in one write.
constexpr std::size_t wal_buffer_bytes = 65536;

/// An open log. The default VFS's own file object follows it in memory.
struct wal_file : sqlite3_file {
    std::span<char> buffer; // Empty except during commit_buffered().
    int buffered = 0;
    sqlite3_int64 end = 0; // The offset in the file at which the buffered bytes end.

    sqlite3_file* inner() noexcept { return reinterpret_cast<sqlite3_file*>(this + 1); }

    int flush() noexcept {
        const int size = std::exchange(buffered, 0);
        if (size == 0) return SQLITE_OK;
        return inner()->pMethods->xWrite(inner(), buffer.data(), size, end - size);
    }
};

template <auto Method, class... Arguments>
int forward_call(sqlite3_file* file, Arguments... arguments) noexcept {
    sqlite3_file* const inner = static_cast<wal_file*>(file)->inner();
    return (inner->pMethods->*Method)(inner, arguments...);
}

template <auto Method, class... Arguments>
int flush_and_forward(sqlite3_file* file, Arguments... arguments) noexcept {
    const int result = static_cast<wal_file*>(file)->flush();
    return result == SQLITE_OK ? forward_call<Method>(file, arguments...) : result;
}

int write_wal(sqlite3_file* file, const void* bytes, int size, sqlite3_int64 at) noexcept {
    auto& wal = *static_cast<wal_file*>(file);
    if (size > std::ssize(wal.buffer))
        return flush_and_forward<&sqlite3_io_methods::xWrite>(file, bytes, size, at);
    const bool fits = at == wal.end && wal.buffered + size <= std::ssize(wal.buffer);
    if (const int result = fits ? SQLITE_OK : wal.flush(); result != SQLITE_OK) return result;
    std::memcpy(wal.buffer.data() + wal.buffered, bytes, static_cast<std::size_t>(size));
    wal.buffered += size;
    wal.end = at + size;
    return SQLITE_OK;
}

constexpr sqlite3_io_methods wal_methods{
    .iVersion = 1,
    .xClose = &forward_call<&sqlite3_io_methods::xClose>,
    .xRead = &flush_and_forward<&sqlite3_io_methods::xRead>,
    .xWrite = &write_wal,
    .xTruncate = &flush_and_forward<&sqlite3_io_methods::xTruncate>,
    .xSync = &flush_and_forward<&sqlite3_io_methods::xSync>,
    .xFileSize = &flush_and_forward<&sqlite3_io_methods::xFileSize>,
    .xLock = &forward_call<&sqlite3_io_methods::xLock>,
    .xUnlock = &forward_call<&sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = &forward_call<&sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = &forward_call<&sqlite3_io_methods::xFileControl>,
    .xSectorSize = &forward_call<&sqlite3_io_methods::xSectorSize>,
    .xDeviceCharacteristics = &forward_call<&sqlite3_io_methods::xDeviceCharacteristics>,
};

struct buffering_vfs : sqlite3_vfs {
    explicit buffering_vfs(sqlite3_vfs* default_vfs)
        : sqlite3_vfs(*default_vfs), base(default_vfs) {
        zName = "streamld";
        szOsFile += static_cast<int>(sizeof(wal_file));
        xOpen = &open;
        sqlite3_vfs_register(this, 0);
    }

    static int
    open(sqlite3_vfs* self, const char* name, sqlite3_file* file, int flags, int* out_flags) {
        sqlite3_vfs* const vfs = static_cast<buffering_vfs*>(self)->base;
        if ((flags & SQLITE_OPEN_WAL) == 0) return vfs->xOpen(vfs, name, file, flags, out_flags);
        auto* const wal = new (file) wal_file{};
        const int result = vfs->xOpen(vfs, name, wal->inner(), flags, out_flags);
        if (wal->inner()->pMethods != nullptr) wal->pMethods = &wal_methods;
        return result;
    }

    sqlite3_vfs* base;
};

} // namespace

const char* wal_vfs() {
    static buffering_vfs vfs(sqlite3_vfs_find(nullptr));
    return vfs.zName;
}

void commit_buffered(connection& db) {
    statement& commit = db.prepared("COMMIT");
    sqlite3_file* file = nullptr;
    sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
    // Without powersafe overwrite, SQLite pads the last sector and writes part of it after the
    // sync.
    int is_powersafe = -1;
    sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_POWERSAFE_OVERWRITE, &is_powersafe);
    if (file == nullptr || file->pMethods != &wal_methods || is_powersafe != 1) return commit.run();

    thread_local std::string buffer(wal_buffer_bytes, '\0');
    auto& wal = *static_cast<wal_file*>(file);
    wal.buffer = buffer;
    const int result = sqlite3_step(commit.raw());
    // Any remaining bytes belong to a failed commit. Another program may own the log by now.
    wal.buffer = {};
    wal.buffered = 0;
    commit.reset();
    if (result != SQLITE_DONE) db.fail(result);
}

} // namespace streamld::store::sqlite
