#include "store/sqlite/file/held_files.hpp"

#include <sqlite3.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#ifdef STATX_INO
#include <sys/sysmacros.h>
#endif

namespace streamld::store::sqlite {

namespace {

// Waiting for readers and the writer while a lost log is saved.
constexpr std::chrono::milliseconds saving_patience{2000};

std::unique_ptr<connection> open_holder(const database_settings& settings) {
    auto db = open_connection(settings, false);
    db->be_patient(saving_patience);
    db->execute("PRAGMA schema_version"); // The first read opens the log.
    return db;
}

} // namespace

held_files::held_file::held_file(std::string name) : path(std::move(name)) {
    struct stat info {};

    if (::stat(path.c_str(), &info) != 0)
        throw error(errc::unavailable, path + " cannot be accessed");
    device = info.st_dev;
    inode = info.st_ino;
}

bool held_files::held_file::is_in_place() const noexcept {
#ifdef STATX_INO
    // Once somebody has asked for a file's times, Linux (from 6.13 on) notes the exact time of the
    // next write. That would change the log's inode with every commit, and slow down its sync.
    struct statx found {};

    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO, &found) == 0)
        return makedev(found.stx_dev_major, found.stx_dev_minor) == device &&
               found.stx_ino == inode;
#endif
    struct stat info {};

    return ::stat(path.c_str(), &info) == 0 && info.st_dev == device && info.st_ino == inode;
}

held_files::held_files(const database_settings& settings)
    : holder_(open_holder(settings)), database_(settings.path), log_(settings.path + "-wal"),
      index_(settings.path + "-shm"),
      // SQLite has no locks on the log that closing another descriptor could drop.
      log_descriptor_(::open(log_.path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (log_descriptor_ < 0) throw error(errc::unavailable, log_.path + " cannot be opened");
#ifdef O_PATH
    // Closing a descriptor of any other kind would drop SQLite's locks on the database.
    database_descriptor_ = ::open(database_.path.c_str(), O_PATH | O_CLOEXEC);
#endif
}

held_files::~held_files() {
    ::close(log_descriptor_);
    if (database_descriptor_ >= 0) ::close(database_descriptor_);
}

void held_files::release() noexcept {
    const std::lock_guard lock(mutex_);
    holder_.reset();
}

// ---------------------------------------------------------------- in their places

void held_files::check() {
    const bool is_well =
        !is_replaced() && database_.is_in_place() && log_.is_in_place() && index_.is_in_place();
    if (!is_well) give_up();
}

void held_files::confirm_commit() {
    if (!is_replaced() && log_.is_in_place()) return;
    const std::lock_guard lock(mutex_);
    is_log_saved_ = save_log();
    if (!is_log_saved_)
        throw error(errc::foreign, "the store's write-ahead log file was removed or replaced");
}

// Nothing more may be written: another program that opens the file now has another log, and neither
// would know of the other's commits.
void held_files::give_up() {
    const std::lock_guard lock(mutex_);
    is_replaced_.store(true, std::memory_order_relaxed);
    is_database_lost_ = is_database_lost_ || !database_.is_in_place();
    // A database that was moved has left its log behind. The log is not emptied: a move to another
    // file system has copied the database as it was.
    if (!is_log_saved_) is_log_saved_ = save_log();
    if (is_database_lost_) throw classified_error(failure_cause::file_replaced);
    throw error(
        errc::foreign,
        is_log_saved_ ? "the store's write-ahead log file was removed or replaced; its events were "
                        "saved; restart the gateway"
                      : "the store's write-ahead log file was removed or replaced, and its events "
                        "are not yet saved; stop the gateway with SIGTERM, not SIGKILL"
    );
}

bool held_files::is_database_removed() const noexcept {
    struct stat info {};

    return ::fstat(database_descriptor_, &info) == 0 && info.st_nlink == 0;
}

// Copies the log into the database through a connection that still has it open. Not into one that
// has no name left: the log would count as copied, and the next writer would discard it.
bool held_files::save_log() noexcept {
    if (!holder_ || is_database_removed()) return false;
    if (pages_in_log(*holder_).are_copied()) return true;
    int used = 0;
    int copied = 0;
    const int result =
        sqlite3_wal_checkpoint_v2(holder_->raw(), "main", SQLITE_CHECKPOINT_FULL, &used, &copied);
    return result == SQLITE_OK && used == copied;
}

// ---------------------------------------------------------------- on the disk

void held_files::note_durable(std::int64_t change) noexcept {
    std::int64_t before = durable_.load(std::memory_order_relaxed);
    while (before < change && !durable_.compare_exchange_weak(before, change)) {
    }
}

void held_files::make_durable(std::int64_t change) {
    if (change <= durable_.load(std::memory_order_relaxed)) return;
    if (::fdatasync(log_descriptor_) != 0) throw storage_fault(failure_cause::file_inaccessible);
    sync_checkpoint(true);
    note_durable(change);
}

void held_files::sync_checkpoint(bool has_foreign_commit) {
    const std::lock_guard lock(mutex_);
    if (!holder_) return;
    const log_pages log = pages_in_log(*holder_);
    const bool has_restarted = !synced_at_ || synced_at_->salt != log.salt;
    const bool is_due = log.are_copied() ? synced_at_ != log : has_foreign_commit && has_restarted;
    if (!is_due) return;
    sync_database(*holder_);
    synced_at_ = log;
}

} // namespace streamld::store::sqlite
