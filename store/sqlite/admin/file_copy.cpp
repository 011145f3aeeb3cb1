#include "store/sqlite/admin/file_copy.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/admin/raw_copy.hpp"
#include "store/sqlite/file/database_file.hpp"

#include <sqlite3.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

constexpr int pages_a_step = 1024;

struct finish_backup {
    void operator()(sqlite3_backup* job) const noexcept { sqlite3_backup_finish(job); }
};

/// A file under a name of its own, which goes unless it is given its final one.
class unfinished_file {
public:
    explicit unfinished_file(const std::string& final_name)
        : name_(final_name + ".partial-XXXXXX") {
        const int made = ::mkstemp(name_.data());
        if (made < 0)
            throw error(
                errc::unavailable, final_name + " cannot be created: " + std::strerror(errno)
            );
        ::close(made);
    }

    unfinished_file(const unfinished_file&) = delete;
    unfinished_file& operator=(const unfinished_file&) = delete;

    ~unfinished_file() {
        if (name_.empty()) return;
        std::remove(name_.c_str());
        std::remove((name_ + "-wal").c_str());
    }

    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    void rename_to(const std::string& final_name) {
        if (std::rename(name_.c_str(), final_name.c_str()) != 0)
            throw error(
                errc::unavailable, final_name + " cannot be created: " + std::strerror(errno)
            );
        name_.clear();
    }

private:
    std::string name_;
};

void require_free_name(const std::string& store, const std::string& file, bool may_replace) {
    std::error_code ignored;
    if (std::filesystem::is_directory(file, ignored))
        throw error(errc::foreign, file + " is a directory; give a file name");
    if (std::filesystem::equivalent(store, file, ignored))
        throw error(errc::foreign, file + " is the store itself");
    if (!may_replace && std::filesystem::exists(file, ignored))
        throw error(errc::foreign, file + " already exists; use another name, or add --replace");
    // To replace /dev/null or /dev/stdout would harm every program of the machine.
    const auto there = std::filesystem::symlink_status(file, ignored);
    if (std::filesystem::exists(there) && !std::filesystem::is_regular_file(there))
        throw error(
            errc::foreign, file + " is a link or a device; give the name of a regular file"
        );
}

/// Takes in what the copy's -wal holds. One file is left, which can be read where nothing can be
/// written.
void leave_wal_mode(const std::string& copy) {
    connection db(copy, patience{}, file_access::exclusive);
    db.execute("PRAGMA locking_mode = EXCLUSIVE;"
               "PRAGMA synchronous = OFF;" // One fsync at the end is enough.
               "PRAGMA journal_mode = DELETE");
}

/// A new file gives other users no access, even if the store does.
void take_permissions(const std::string& from, const std::string& to) {
    struct stat info {};

    if (::stat(from.c_str(), &info) == 0)
        static_cast<void>(::chmod(to.c_str(), info.st_mode & 0770U));
}

} // namespace

void copy_pages(connection& from, connection& to, const job_watch& watch) {
    // SQLite begins a copy anew with each commit of others, but not while its source is inside a
    // transaction of ours.
    const held_snapshot snapshot(from);
    const auto page_bytes = static_cast<std::uint64_t>(from.integer_of("PRAGMA page_size"));
    const std::unique_ptr<sqlite3_backup, finish_backup> job(
        sqlite3_backup_init(to.raw(), "main", from.raw(), "main")
    );
    if (!job) to.fail(sqlite3_extended_errcode(to.raw()));
    for (;;) {
        const int result = sqlite3_backup_step(job.get(), pages_a_step);
        if (result != SQLITE_OK && result != SQLITE_DONE) to.fail(result);
        const auto pages = static_cast<std::uint64_t>(sqlite3_backup_pagecount(job.get()));
        const auto left = static_cast<std::uint64_t>(sqlite3_backup_remaining(job.get()));
        if (result == SQLITE_DONE) return;
        report(watch, {.done = (pages - left) * page_bytes, .total = pages * page_bytes});
    }
}

std::uint64_t copy_store(
    const std::string& store, const std::string& file, bool may_replace, const job_watch& watch
) {
    const auto from = open_store_to_read(store);
    require_free_name(store, file, may_replace);
    unfinished_file made(file);
    try {
        const held_snapshot snapshot(*from);
        copy_bytes(*from, made.name(), watch);
        leave_wal_mode(made.name());
    } catch (const storage_fault& fault) {
        throw error(fault.which(), store + " was not copied to " + file + ": " + fault.for_log());
    }
    take_permissions(store, made.name());
    make_durable(made.name());
    require_free_name(store, file, may_replace);
    made.rename_to(file);
    make_durable(file);
    return file_size(file);
}

} // namespace streamld::store::sqlite
