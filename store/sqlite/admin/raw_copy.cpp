#include "store/sqlite/admin/raw_copy.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <unistd.h>
#include <vector>

namespace streamld::store::sqlite {

namespace {

// The kernel copies from and to whole pages of memory fastest.
struct alignas(4096) memory_page {
    std::array<char, 4096> bytes;
};

constexpr std::size_t chunk_bytes = std::size_t{1} << 20;
// A publisher's fsync may have to wait for all that is on its way to the disk.
constexpr std::uint64_t under_way_max = std::uint64_t{8} << 20;
constexpr std::size_t log_header_bytes = 32; // With the salt, which each new beginning changes.

class plain_file {
public:
    plain_file(const std::string& path, int flags)
        : descriptor_(::open(path.c_str(), flags | O_CLOEXEC, 0600)) {}

    plain_file(const plain_file&) = delete;
    plain_file& operator=(const plain_file&) = delete;

    ~plain_file() {
        if (descriptor_ >= 0) ::close(descriptor_);
    }

    [[nodiscard]] bool is_open() const noexcept { return descriptor_ >= 0; }

    /// Fewer than `size` only at the end of the file.
    [[nodiscard]] std::size_t read(char* into, std::size_t size, std::uint64_t from) const {
        std::size_t done = 0;
        while (done < size) {
            const auto got =
                ::pread(descriptor_, into + done, size - done, static_cast<off_t>(from + done));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) throw storage_fault(errc::unavailable, std::strerror(errno));
            if (got == 0) break;
            done += static_cast<std::size_t>(got);
        }
        return done;
    }

    void append(const char* bytes, std::size_t size) const {
        while (size > 0) {
            const auto put = ::write(descriptor_, bytes, size);
            if (put < 0 && errno == EINTR) continue;
            if (put < 0) refuse_write();
            bytes += put;
            size -= static_cast<std::size_t>(put);
        }
    }

    /// Lets the disk write while the copy is being made, and waits where it is far behind `size`.
    void write_back(std::uint64_t size) const {
        ::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE);
        if (size <= under_way_max) return;
        const auto written = static_cast<off_t>(size - under_way_max);
        // What it reports of the disk no later fsync does.
        if (::sync_file_range(descriptor_, 0, written, SYNC_FILE_RANGE_WAIT_BEFORE) != 0 &&
            (errno == EIO || errno == ENOSPC || errno == EDQUOT))
            refuse_write();
    }

private:
    [[noreturn]] static void refuse_write() {
        const bool is_full = errno == ENOSPC || errno == EDQUOT;
        throw storage_fault(is_full ? errc::full : errc::unavailable, std::strerror(errno));
    }

    int descriptor_;
};

/// Through SQLite's own file: closing another descriptor of the database would drop the locks that
/// this process has on it.
class database_bytes {
public:
    explicit database_bytes(connection& db) : db_(db) {
        sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_FILE_POINTER, &file_);
        sqlite3_int64 size = 0;
        const int result = file_->pMethods->xFileSize(file_, &size);
        if (result != SQLITE_OK) db.fail(result);
        // What lies behind the snapshot's pages is in the -wal.
        const auto pages = db.integer_of("PRAGMA page_count") * db.integer_of("PRAGMA page_size");
        size_ = static_cast<std::uint64_t>(std::min<std::int64_t>(size, pages));
    }

    [[nodiscard]] std::uint64_t size() const noexcept { return size_; }

    void read(char* into, std::size_t size, std::uint64_t from) const {
        const int result = file_->pMethods->xRead(
            file_, into, static_cast<int>(size), static_cast<sqlite3_int64>(from)
        );
        if (result != SQLITE_OK) db_.fail(result);
    }

private:
    connection& db_;
    sqlite3_file* file_ = nullptr;
    std::uint64_t size_ = 0;
};

std::string log_path_of(connection& db) {
    // Asked of SQLite, since the database may be named by a link.
    const char* const database = sqlite3_db_filename(db.raw(), "main");
    const char* const log = database == nullptr ? nullptr : sqlite3_filename_wal(database);
    return log == nullptr ? std::string() : std::string(log);
}

std::string header_of(const plain_file& log) {
    std::string header(log_header_bytes, '\0');
    header.resize(log.read(header.data(), header.size(), 0));
    return header;
}

void copy_database(connection& from, const plain_file& to, const job_watch& watch) {
    const database_bytes source(from);
    std::vector<memory_page> pages(chunk_bytes / sizeof(memory_page));
    char* const chunk = pages.front().bytes.data();
    for (std::uint64_t done = 0; done < source.size();) {
        const auto size =
            static_cast<std::size_t>(std::min<std::uint64_t>(chunk_bytes, source.size() - done));
        source.read(chunk, size, done);
        to.append(chunk, size);
        done += size;
        to.write_back(done);
        report(watch, {.done = done, .total = source.size()});
    }
}

void copy_log(const plain_file& from, const plain_file& to) {
    std::vector<char> chunk(chunk_bytes);
    std::uint64_t done = 0;
    for (;;) {
        const auto size = from.read(chunk.data(), chunk.size(), done);
        to.append(chunk.data(), size);
        done += size;
        if (size < chunk.size()) return;
    }
}

} // namespace

// A checkpoint writes into the database only what this snapshot and the -wal hold both. So the
// database may be read in any state, if the whole -wal is read after it: opening the copy repairs
// it, as after a crash.
//
// Where everything was checkpointed when the snapshot began, the -wal may begin anew meanwhile. But
// then nobody can write into the database, and the copy of that alone is the snapshot.
void copy_bytes(connection& from, const std::string& to, const job_watch& watch) {
    const plain_file copy(to, O_WRONLY);
    if (!copy.is_open()) throw storage_fault(errc::unavailable, std::strerror(errno));
    const std::string log_path = log_path_of(from);
    const plain_file log(log_path, O_RDONLY);
    const std::string header = log.is_open() ? header_of(log) : std::string();
    copy_database(from, copy, watch);
    if (header.empty()) return;
    const std::string log_copy_path = to + "-wal";
    {
        const plain_file log_copy(log_copy_path, O_WRONLY | O_CREAT | O_EXCL);
        if (!log_copy.is_open()) throw storage_fault(errc::unavailable, std::strerror(errno));
        copy_log(log, log_copy);
    }
    if (header_of(log) != header) ::unlink(log_copy_path.c_str());
}

} // namespace streamld::store::sqlite
