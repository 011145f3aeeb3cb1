#pragma once
// Notices what others commit: other processes, plain SQL, other engines. One thread with one
// long-lived connection asks PRAGMA data_version whenever the -wal was written, and each
// poll_interval besides; it never holds a statement open. What changed since is then one index
// range, whatever the number of streams.

#include "store/capture/status.hpp"
#include "store/incident_list.hpp"
#include "store/sqlite/file/file_signal.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/stream_table.hpp"
#include "store/sqlite/watch/writer_state.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace streamld::store::sqlite {

class watcher {
public:
    watcher(
        const database_settings& settings,
        std::chrono::milliseconds poll_interval,
        incident_list& incidents,
        store_observer& observer,
        held_files& files,
        change_board& board
    );
    watcher(const watcher&) = delete;
    watcher& operator=(const watcher&) = delete;
    ~watcher();

    /// Begins to watch; whatever changed since the construction is reported. `call_writer`: called
    /// when the store seems to have been put back, which the writer can tell for certain, and when
    /// a trim or a deletion has left it rows to delete.
    void start(std::function<void()> call_writer);

    /// False: commits of others are noticed by the poll alone.
    [[nodiscard]] bool is_notified() const noexcept { return signal_.is_watching(); }

    /// The writer saw a commit of somebody else's, or rests now. Any thread.
    void poke() noexcept {
        is_poked_.store(true);
        signal_.poke();
    }

    /// Joins. Blocks for a moment.
    void stop();

private:
    struct change;

    void serve();
    void open();
    bool look();
    void look_for_a_while();
    void check_periodically();
    void wait_for_writers_rest() noexcept;
    void wait_for_own_report() const;
    void report(std::vector<change> changes);
    std::vector<change> deletions_after(std::int64_t number);
    std::vector<change> changes_after(std::int64_t number);
    std::shared_ptr<const event_page> newest_events(const stream_row& of);

    const database_settings settings_;
    const std::chrono::milliseconds poll_interval_;
    store_observer& observer_;
    held_files& files_;
    change_board& board_;
    file_signal signal_;
    incident_list& incidents_;
    capture_list captures_;
    std::string capture_stamp_;
    deadline_t next_periodic_check_{};
    std::function<void()> call_writer_;
    std::atomic<bool> is_closed_{false};
    std::atomic<bool> is_poked_{false};
    std::unique_ptr<connection> db_;
    std::int64_t data_version_ = -1;
    std::map<std::string, offset_t, std::less<>> reported_heads_; // Of streams that are followed.
    bool has_missed_ = false; // The connection was lost: hints may have been, too.
    std::thread thread_;
};

} // namespace streamld::store::sqlite
