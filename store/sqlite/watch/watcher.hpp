#pragma once
// Tells the observer which streams other programs have changed. In a gateway, change_listener
// passes that to the fanout, which wakes each tail_follower and, for patterns, journal_follower.
//
// The triggers of sql/schema.sql give each changed stream a new change number. The watcher's thread
// wakes when the -wal file is written, and after each poll interval. If PRAGMA data_version has
// changed, it selects the streams above the last reported number. watch_step.hpp decides when to
// check. The writer reports its own commits itself; see writer_state.hpp.

#include "store/backend/incident_list.hpp"
#include "store/capture/status.hpp"
#include "store/sqlite/file/file_signal.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/stream_table.hpp"
#include "store/sqlite/watch/restore_detector.hpp"
#include "store/sqlite/watch/watch_step.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace streamld::store::sqlite {

/// The parts of the engine that the watcher and the writer share.
struct engine_services {
    const database_settings& settings;
    store_observer& observer;
    incident_list& incidents;
    held_files& files;
    shared_writer_state writer = {};
    restore_detector restores{observer};
};

class watcher {
public:
    watcher(engine_services& engine, std::chrono::milliseconds poll_interval);
    watcher(const watcher&) = delete;
    watcher& operator=(const watcher&) = delete;
    ~watcher();

    /// Reports the changes since the construction, and all later ones. `request_turn` asks the
    /// writer to sweep, or to renew the epochs after a restore. That commit resumes the reports.
    void start(std::function<void()> request_turn);

    /// False: commits of others are noticed by the poll alone.
    [[nodiscard]] bool is_notified() const noexcept { return signal_.is_watching(); }

    /// The writer calls this after it has requested a check.
    void wake() noexcept { signal_.poke(); }

    /// Joins. Blocks for a moment.
    void stop();

private:
    struct change {
        store_observer::grown_stream stream;
        std::int64_t number = 0;
    };

    void run();
    void take_step();
    void open();
    void check();
    bool read_changes();
    void check_periodically();
    void report();
    std::shared_ptr<const event_page> newest_events(const stream_row& of);

    engine_services& engine_;
    const std::chrono::milliseconds poll_interval_;
    file_signal signal_;
    watch_facts facts_;
    deadline_t elapsed_since_ = std::chrono::steady_clock::now() - facts_.elapsed;
    std::vector<change> unreported_;
    capture_list captures_;
    std::string capture_stamp_;
    deadline_t next_periodic_check_{};
    std::function<void()> request_turn_;
    std::atomic<bool> is_closed_{false};
    std::unique_ptr<connection> db_;
    std::int64_t data_version_ = -1;
    std::map<std::string, offset_t, std::less<>> reported_heads_; // Of streams that are followed.
    bool has_missed_ = false; // The connection was lost: hints may have been, too.
    std::thread thread_;
};

} // namespace streamld::store::sqlite
