#include "store/sqlite/file/space_reserve.hpp"

#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/file/file_rights.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <utility>

namespace streamld::store::sqlite {

namespace {

// A checkpoint is due each 4 MiB of the log, and a group may add its own to that.
constexpr std::uint64_t reserve_bytes_max = std::uint64_t{16} << 20;
// The reserve covers the checkpoint of a smaller log.
constexpr int covered_log_pages = 1024;
constexpr int update_interval_pages = 256;

/// Returns zeros if the file system does not respond.
std::filesystem::space_info disk_of(const std::string& path) noexcept {
    std::error_code failed;
    const auto space = std::filesystem::space(path, failed);
    return failed ? std::filesystem::space_info{} : space;
}

} // namespace

space_reserve::space_reserve(const std::string& path, incident_list& incidents)
    : incidents_(incidents), path_(path) {
    descriptor_ = ::open(folder_of_file(path).c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (descriptor_ < 0) return;
    const auto disk = disk_of(path);
    size_ = std::min<std::uint64_t>(reserve_bytes_max, disk.capacity / 4);
    is_held_ = size_ > 0 && disk.available >= size_ && allocate();
}

space_reserve::~space_reserve() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

bool space_reserve::allocate() noexcept {
    if (::fallocate(descriptor_, 0, 0, static_cast<off_t>(size_)) == 0) return true;
    if (errno != ENOSPC && errno != EINTR) size_ = 0;
    give();
    return false;
}

void space_reserve::give() noexcept {
    is_held_ = ::ftruncate(descriptor_, 0) != 0;
}

// This requires twice the size, so that a nearly full disk does not alternate between two states.
bool space_reserve::take() noexcept {
    return size_ > 0 && disk_of(path_).available >= 2 * size_ + pending_bytes_ && allocate();
}

bool space_reserve::spend() {
    const std::lock_guard lock(mutex_);
    if (!is_held_) return false;
    give();
    tell(true);
    return !is_held_;
}

void space_reserve::check() {
    if (!is_spent()) return;
    const std::lock_guard lock(mutex_);
    is_held_ = is_held_ || take();
    if (size_ > 0 && !is_held_)
        throw error(errc::full, "no space is left on the disk for the store");
    tell(false);
}

bool space_reserve::is_missing() {
    const std::lock_guard lock(mutex_);
    return size_ > 0 && !is_held_;
}

bool space_reserve::needs_checkpoint_first(connection& db) {
    constexpr const char* sql =
        "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size";
    return is_missing() && static_cast<std::uint64_t>(db.integer_of(sql)) > file_size(path_);
}

void space_reserve::log_has_pages(connection& db, int pages) {
    const int step = pages / update_interval_pages;
    if (std::exchange(log_step_, step) == step || pages < covered_log_pages) return;
    try {
        update(db);
    } catch (const error&) {
        // The commit has succeeded, and the next transaction reports a lasting failure.
    }
}

void space_reserve::update(connection& db) {
    const auto bytes_of = [&db, page_bytes = db.integer_of("PRAGMA page_size")](const char* sql) {
        return static_cast<std::uint64_t>(db.integer_of(sql) * page_bytes);
    };
    const std::uint64_t free_bytes = bytes_of("PRAGMA freelist_count");
    const std::uint64_t total = bytes_of("PRAGMA page_count");
    // The file must still grow by this much to take the pages of the log.
    const std::uint64_t pending_bytes = total - std::min<std::uint64_t>(total, file_size(path_));
    const std::lock_guard lock(mutex_);
    pending_bytes_ = pending_bytes;
    // Without room for a complete checkpoint, the log could never be reset, not even by a trim.
    const std::uint64_t available = disk_of(path_).available;
    const bool is_short = pending_bytes > 0 && available < size_ + pending_bytes;
    if (is_held_ && is_short) give();
    is_held_ = is_held_ || take();
    // Free pages make up for the space that take() lacks, because publishes use them first.
    const bool has_room =
        free_bytes >= size_ || free_bytes + available >= 2 * size_ + pending_bytes;
    tell(size_ > 0 && !is_held_ && (is_short || !has_room));
}

void space_reserve::tell(bool is_spent) {
    if (is_spent_.exchange(is_spent) == is_spent) return;
    if (is_spent) {
        incidents_.job_failed(
            {work_kind::disk_space},
            error(errc::full),
            "the disk is full, so publishes are refused; free disk space or trim streams"
        );
    } else {
        incidents_.job_succeeded(
            {work_kind::disk_space}, "disk space is available again; publishing has resumed"
        );
    }
}

} // namespace streamld::store::sqlite
