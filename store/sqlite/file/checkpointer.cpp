#include "store/sqlite/file/checkpointer.hpp"

#include "store/sqlite/file/log_pages.hpp"
#include "store/sqlite/file/statistics.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

constexpr int usual_page_bytes = 4096;
constexpr int small_log_pages = 1024;
constexpr std::chrono::milliseconds tick{1000};
// Publishes wait this long at most for somebody's old read.
constexpr std::chrono::milliseconds restart_patience{250};
constexpr std::chrono::milliseconds hold_off_max{8000};
// A busy gateway commits again within this time.
constexpr std::chrono::milliseconds next_commit_patience{20};
// The gateway's own reads end much sooner than this.
constexpr std::chrono::seconds long_read_duration{5};

int mode_of(checkpoint_kind kind) noexcept {
    if (kind == checkpoint_kind::truncate) return SQLITE_CHECKPOINT_TRUNCATE;
    return kind == checkpoint_kind::restart ? SQLITE_CHECKPOINT_RESTART : SQLITE_CHECKPOINT_PASSIVE;
}

// Each checkpoint writes the frequently changed pages again, so a longer interval saves work. But
// a commit's sync can wait for all of a checkpoint's writes.
int checkpoint_interval(const database_settings& settings) noexcept {
    const std::int64_t half_log = settings.wal_bytes_kept / usual_page_bytes / 2;
    constexpr int longest = 2 * small_log_pages;
    return half_log >= longest ? longest : small_log_pages;
}

} // namespace

checkpointer::checkpointer(
    const database_settings& settings,
    std::size_t wal_bytes_max,
    incident_list& incidents,
    held_files& files,
    space_reserve& space
)
    : settings_(settings), log_path_(settings.path + "-wal"), wal_bytes_max_(wal_bytes_max),
      files_(files), space_(space), incidents_(incidents) {
    look_after_space(); // The disk may be full already.
    thread_ = std::thread([this] { serve(); });
}

checkpointer::~checkpointer() {
    stop();
}

void checkpointer::stop() {
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
}

void checkpointer::log_has_pages(int pages) noexcept {
    bool is_due = false;
    {
        const std::lock_guard lock(mutex_);
        if (pages < pages_) pages_done_ = 0; // The log began anew.
        pages_ = pages;
        is_due = pages_ - pages_done_ >= checkpoint_interval(settings_);
    }
    if (is_due) changed_.notify_one();
}

// Returns whether the writer has been busy since the previous call.
bool checkpointer::wait(std::chrono::milliseconds at_most) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, at_most, [this] {
        return is_closed_ || pages_ - pages_done_ >= checkpoint_interval(settings_);
    });
    return pages_ - std::exchange(pages_done_, pages_) >= small_log_pages;
}

void checkpointer::serve() {
    for (;;) {
        const bool is_busy = wait(tick);
        bool is_closed = false;
        {
            const std::lock_guard lock(mutex_);
            is_closed = is_closed_;
        }
        try {
            if (is_closed) {
                open();
                files_.sync_checkpoint(true); // The last connection to close deletes the log.
                check_statistics();
                if (!pages_in_log(*db_).are_copied()) checkpoint(checkpoint_kind::truncate);
                db_.reset();
                return;
            }
            look_after_log(!is_busy);
            files_.sync_checkpoint(false); // So that the next publish need not do it.
            look_after_space();
            check_statistics();
            incidents_.job_succeeded({work_kind::checkpoint}, "checkpoints succeed again");
        } catch (const error& fault) {
            db_.reset();
            if (is_closed) return;
            incidents_.job_failed({work_kind::checkpoint}, fault, classify(fault).for_log());
            wait(tick);
        }
    }
}

void checkpointer::look_after_log(bool is_idle) {
    log_limits limits;
    limits.small = small_log_pages * page_bytes_;
    limits.kept = static_cast<std::uint64_t>(settings_.wal_bytes_kept);
    // Erasing trimmed events fills the log, which must then give its space back on a full disk.
    if (space_.is_missing()) limits.kept = std::min(limits.kept, limits.small);
    limits.longest = wal_bytes_max_;
    log_state log;
    log.size = file_size(log_path_);
    log.settled_size = settled_size_;
    log.is_idle = is_idle;
    const log_pages pages = db_ ? pages_in_log(*db_) : log_pages();
    log.has_resting_pages = std::exchange(previous_log_, pages) == pages && !pages.are_copied();
    // On a full disk, even a small log must be copied before publishing can resume.
    if (next_checkpoint(log, limits) == checkpoint_kind::none && !space_.is_missing())
        return incidents_.job_succeeded({work_kind::wal_reset});

    const auto started_at = clock::now();
    const progress passed = checkpoint(checkpoint_kind::passive);
    warn_about_long_read(passed, started_at);
    is_log_blocked_ = !passed.is_done;
    log.used = passed.log_bytes;
    const auto next = next_checkpoint(log, limits);
    bool is_settled = passed.is_done && next == checkpoint_kind::none;
    if (next != checkpoint_kind::none && clock::now() >= not_before_) {
        is_settled = checkpoint(next).is_done;
        // Somebody's long read is in the way; trying at once again would only keep the publishers
        // waiting.
        hold_off_ = is_settled ? std::chrono::milliseconds(0)
                               : std::min(hold_off_ * 2 + tick, hold_off_max);
        not_before_ = clock::now() + hold_off_;
    }
    settled_size_ = is_settled ? file_size(log_path_) : 0;
}

// A passive checkpoint copies every committed page unless a read began before that commit, so the
// age of an uncopied page is a lower bound for the age of a read. If another process was running a
// checkpoint, ours proves nothing, and its `log_bytes` is 0.
void checkpointer::warn_about_long_read(const progress& passive, clock::time_point started_at) {
    const log_pages log = pages_in_log(*db_);
    const bool has_restarted = log.salt != sampled_log_.salt;
    if (has_restarted) incidents_.job_succeeded({work_kind::wal_reset});
    if (has_restarted || log.copied >= sampled_log_.used) {
        sampled_log_ = log;
        sampled_at_ = clock::now();
    }
    const bool has_long_read = started_at - sampled_at_ >= long_read_duration;
    if (has_long_read && passive.log_bytes > wal_bytes_max_)
        incidents_.job_failed(
            {work_kind::wal_reset},
            classified_error(failure_cause::long_read),
            "the write-ahead log has grown to " + std::to_string(passive.log_bytes >> 20) +
                " MiB because another program has a read transaction open on " + settings_.path +
                "; end that transaction, or the log will keep growing"
        );
}

void checkpointer::look_after_space() {
    if (!std::exchange(is_log_blocked_, false) && !space_.is_missing()) return;
    open();
    space_.update(*db_);
}

// Costs no system call while nobody commits.
void checkpointer::check_statistics() {
    if (files_.is_replaced() || (db_ && pages_in_log(*db_) == statistics_checked_at_)) return;
    open();
    const log_pages log = pages_in_log(*db_);
    if (remove_statistics(*db_)) statistics_checked_at_ = log;
}

void checkpointer::open() {
    // Never by a path that leads to somebody else's file by now.
    files_.check();
    if (db_) return;
    db_ = open_connection(settings_, false);
    db_->be_patient(restart_patience);
    db_->execute("PRAGMA schema_version"); // The first read opens the log.
    page_bytes_ = static_cast<std::uint64_t>(db_->integer_of("PRAGMA page_size"));
}

checkpointer::progress checkpointer::checkpoint(checkpoint_kind kind) {
    open();
    progress made;
    if (!has_news_for(kind)) {
        const log_pages pages = pages_in_log(*db_);
        made.log_bytes = pages.used * page_bytes_;
        made.is_done = pages.are_copied() && kind == checkpoint_kind::passive; // None started over.
        return made;
    }
    int log = 0;
    int done = 0;
    int result = sqlite3_wal_checkpoint_v2(db_->raw(), "main", mode_of(kind), &log, &done);
    if (result == SQLITE_FULL && space_.spend())
        result = sqlite3_wal_checkpoint_v2(db_->raw(), "main", mode_of(kind), &log, &done);
    if (result != SQLITE_OK && (result & 0xFF) != SQLITE_BUSY) db_->fail(result);
    made.log_bytes = static_cast<std::uint64_t>(std::max(log, 0)) * page_bytes_;
    made.is_done = result == SQLITE_OK && log == done;
    return made;
}

// False where everything is copied: no checkpoint may begin then (see log_pages). A log that has to
// start over gets a commit first, our own where nobody else makes one.
bool checkpointer::has_news_for(checkpoint_kind kind) {
    if (!pages_in_log(*db_).are_copied()) return true;
    if (kind == checkpoint_kind::passive) return false;
    const auto until = clock::now() + next_commit_patience;
    while (clock::now() < until) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
        if (!pages_in_log(*db_).are_copied()) return true;
    }
    files_.sync_checkpoint(false);
    try {
        write_probe(*db_);
    } catch (const storage_fault& fault) {
        if (fault.which() != errc::busy) throw; // Whoever holds the lock is about to commit.
    }
    return !pages_in_log(*db_).are_copied();
}

} // namespace streamld::store::sqlite
