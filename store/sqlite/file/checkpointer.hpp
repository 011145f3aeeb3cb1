#pragma once
// Keeps the -wal small, away from the writer's path: a thread that copies its pages into the
// database each few MiB and after an idle second (PASSIVE, which disturbs nobody), and makes it
// start over when it has grown past its share even so, as overlapping readers can cause (RESTART
// waits for them while new readers no longer need the log; so it ends). None begins on a log that
// is already copied. The same thread removes planner statistics of the store's tables (see
// statistics.hpp).

#include "store/backend/incident_list.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/file/next_checkpoint.hpp"
#include "store/sqlite/file/space_reserve.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

namespace streamld::store::sqlite {

class checkpointer {
public:
    checkpointer(
        const database_settings& settings,
        std::size_t wal_bytes_max,
        incident_list& incidents,
        held_files& files,
        space_reserve& space
    );
    checkpointer(const checkpointer&) = delete;
    checkpointer& operator=(const checkpointer&) = delete;
    ~checkpointer();

    /// The log has this many pages after a commit of ours. Any thread.
    void log_has_pages(int pages) noexcept;

    /// A last checkpoint, then joins. Blocks.
    void stop();

private:
    struct progress {
        std::uint64_t log_bytes = 0;
        bool is_done = false; // Everything in the log is in the database.
    };

    void serve();
    bool wait(std::chrono::milliseconds at_most);
    void look_after_log(bool is_idle);
    void
    warn_about_long_read(const progress& passive, std::chrono::steady_clock::time_point started_at);
    void open();
    void look_after_space();
    void check_statistics();
    progress checkpoint(checkpoint_kind kind);
    bool has_news_for(checkpoint_kind kind);

    const database_settings settings_;
    const std::string log_path_;
    const std::uint64_t wal_bytes_max_;
    held_files& files_;
    space_reserve& space_;
    incident_list& incidents_;
    std::unique_ptr<connection> db_;
    std::uint64_t page_bytes_ = 4096;
    std::uint64_t settled_size_ = 0;        // The log's size when there was nothing left to do.
    std::chrono::milliseconds hold_off_{0}; // After a reader kept us from starting the log over.
    log_pages statistics_checked_at_;       // The log when the file last had no statistics of ours.

    log_pages previous_log_; // At the last look.
    log_pages sampled_log_;  // Replaced as soon as all of its pages have been copied.
    std::chrono::steady_clock::time_point sampled_at_;
    bool is_log_blocked_ = false; // A reader has prevented the last checkpoint from finishing.

    std::mutex mutex_;
    std::condition_variable changed_;
    int pages_ = 0;
    int pages_done_ = 0;
    bool is_closed_ = false;
    std::chrono::steady_clock::time_point not_before_{};
    std::thread thread_;
};

} // namespace streamld::store::sqlite
