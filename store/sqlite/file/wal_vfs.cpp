#include "store/sqlite/file/wal_vfs.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <span>

namespace streamld::store::sqlite {

namespace {

// This is the largest page size, so every VFS accepts it in one write.
constexpr std::size_t wal_buffer_bytes = 65536;

/// The default VFS's own file object follows this one in memory.
template <class File>
struct wrapped_file : sqlite3_file {
    sqlite3_file* inner() noexcept {
        return reinterpret_cast<sqlite3_file*>(static_cast<File*>(this) + 1);
    }
};

template <class File, auto Method, class Result, class... Arguments>
Result forward_call(sqlite3_file* file, Arguments... arguments) noexcept {
    sqlite3_file* const inner = static_cast<File*>(file)->inner();
    return (inner->pMethods->*Method)(inner, arguments...);
}

template <class File>
constexpr sqlite3_io_methods forwarding_methods{
    .iVersion = 1,
    .xClose = &forward_call<File, &sqlite3_io_methods::xClose>,
    .xRead = &forward_call<File, &sqlite3_io_methods::xRead>,
    .xWrite = &forward_call<File, &sqlite3_io_methods::xWrite>,
    .xTruncate = &forward_call<File, &sqlite3_io_methods::xTruncate>,
    .xSync = &forward_call<File, &sqlite3_io_methods::xSync>,
    .xFileSize = &forward_call<File, &sqlite3_io_methods::xFileSize>,
    .xLock = &forward_call<File, &sqlite3_io_methods::xLock>,
    .xUnlock = &forward_call<File, &sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = &forward_call<File, &sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = &forward_call<File, &sqlite3_io_methods::xFileControl>,
    .xSectorSize = &forward_call<File, &sqlite3_io_methods::xSectorSize>,
    .xDeviceCharacteristics = &forward_call<File, &sqlite3_io_methods::xDeviceCharacteristics>,
    .xShmMap = &forward_call<File, &sqlite3_io_methods::xShmMap>,
    .xShmLock = &forward_call<File, &sqlite3_io_methods::xShmLock>,
    .xShmBarrier = &forward_call<File, &sqlite3_io_methods::xShmBarrier>,
    .xShmUnmap = &forward_call<File, &sqlite3_io_methods::xShmUnmap>,
    .xFetch = &forward_call<File, &sqlite3_io_methods::xFetch>,
    .xUnfetch = &forward_call<File, &sqlite3_io_methods::xUnfetch>,
};

// ---------------------------------------------------------------- the log

struct wal_file : wrapped_file<wal_file> {
    std::span<char> buffer; // Empty except during commit_buffered().
    int buffered = 0;
    sqlite3_int64 end = 0; // The offset in the file at which the buffered bytes end.

    int flush() noexcept {
        const int size = std::exchange(buffered, 0);
        if (size == 0) return SQLITE_OK;
        return inner()->pMethods->xWrite(inner(), buffer.data(), size, end - size);
    }
};

template <auto Method, class... Arguments>
int flush_and_forward(sqlite3_file* file, Arguments... arguments) noexcept {
    const int result = static_cast<wal_file*>(file)->flush();
    return result == SQLITE_OK ? forward_call<wal_file, Method, int>(file, arguments...) : result;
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

constexpr sqlite3_io_methods wal_methods = [] {
    sqlite3_io_methods methods = forwarding_methods<wal_file>;
    methods.xRead = &flush_and_forward<&sqlite3_io_methods::xRead>;
    methods.xWrite = &write_wal;
    methods.xTruncate = &flush_and_forward<&sqlite3_io_methods::xTruncate>;
    methods.xSync = &flush_and_forward<&sqlite3_io_methods::xSync>;
    methods.xFileSize = &flush_and_forward<&sqlite3_io_methods::xFileSize>;
    return methods;
}();

// ---------------------------------------------------------------- the database

struct main_file : wrapped_file<main_file> {
    bool is_checkpointing = false;
};

/// Before SQLite 3.51.3, a checkpoint corrupts the database if another connection restarts the log
/// just after the checkpoint has begun (https://sqlite.org/wal.html#walresetbug). An application
/// that shares the file can have such a version, so a writer must also get the checkpoint lock. If
/// that is busy, SQLite appends to the log instead, as it does while there are readers.
int lock_shared_memory(sqlite3_file* file, int first, int count, int flags) noexcept {
    // The numbers are part of the file format (https://sqlite.org/walformat.html#wal_locks). Only a
    // restart and a checkpoint take the read locks 1 to 4 together.
    constexpr int checkpoint_lock = 1;
    constexpr int read_lock_1 = 4;
    auto& main = *static_cast<main_file*>(file);
    const auto lock = [&main](int offset, int size, int how) {
        return main.inner()->pMethods->xShmLock(main.inner(), offset, size, how);
    };
    const bool is_acquiring = (flags & SQLITE_SHM_LOCK) != 0;
    if (first != read_lock_1 || count != 4 || main.is_checkpointing) {
        const int result = lock(first, count, flags);
        if (result == SQLITE_OK && first <= checkpoint_lock && checkpoint_lock < first + count)
            main.is_checkpointing = is_acquiring;
        return result;
    }
    if (is_acquiring)
        if (const int result = lock(checkpoint_lock, 1, flags); result != SQLITE_OK) return result;
    const int result = lock(first, count, flags);
    if (!is_acquiring || result != SQLITE_OK)
        lock(checkpoint_lock, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
    return result;
}

constexpr sqlite3_io_methods main_methods = [] {
    sqlite3_io_methods methods = forwarding_methods<main_file>;
    methods.iVersion = 3;
    methods.xShmLock = &lock_shared_memory;
    return methods;
}();

// ---------------------------------------------------------------- the VFS

struct wrapping_vfs : sqlite3_vfs {
    explicit wrapping_vfs(sqlite3_vfs* default_vfs) : sqlite3_vfs(*default_vfs), base(default_vfs) {
        zName = "streamld";
        szOsFile += static_cast<int>(std::max(sizeof(wal_file), sizeof(main_file)));
        xOpen = &open;
        sqlite3_vfs_register(this, 0);
    }

    static int
    open(sqlite3_vfs* self, const char* name, sqlite3_file* file, int flags, int* out_flags) {
        sqlite3_vfs* const vfs = static_cast<wrapping_vfs*>(self)->base;
        const auto open_in = [&](auto* wrapper, const sqlite3_io_methods& methods) {
            const int result = vfs->xOpen(vfs, name, wrapper->inner(), flags, out_flags);
            if (wrapper->inner()->pMethods != nullptr) wrapper->pMethods = &methods;
            return result;
        };
        if ((flags & SQLITE_OPEN_WAL) != 0) return open_in(new (file) wal_file{}, wal_methods);
        if ((flags & SQLITE_OPEN_MAIN_DB) != 0)
            return open_in(new (file) main_file{}, main_methods);
        return vfs->xOpen(vfs, name, file, flags, out_flags);
    }

    sqlite3_vfs* base;
};

} // namespace

const char* wal_vfs() {
    static wrapping_vfs vfs(sqlite3_vfs_find(nullptr));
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
