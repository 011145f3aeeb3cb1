#pragma once
// Moves captured changes from their queue to their streams (relay.sql), and reports
// the status of captures. It polls, because NOTIFY in a trigger would serialize the application's
// commits. All state is in the database, so any number of gateways can do this work at once. The
// engine owns it. Runs on the engine's loop.

#include "store/backend/incident_list.hpp"
#include "store/capture/status.hpp"
#include "store/options.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace streamld::store::postgres {

class caller_lane;
class restore_detector;

/// Returns the serial of the stream's newest queued change up to `through`, or an empty string.
/// "NaN" is greater than all serials.
boost::asio::awaitable<std::string>
find_newest_queued(connection& db, std::string stream, std::string through, deadline_t until);

class capture_relay {
public:
    /// `on_published` is called after each step that has found queued changes.
    capture_relay(
        engine_loop& loop,
        pool& connections,
        const restore_detector& restores,
        std::function<void()> on_published,
        store_observer& observer,
        incident_list& incidents,
        const open_options& options
    );

    void start();
    void close() noexcept;

    /// See log_writer::sync_capture(). It holds no connection while it waits.
    boost::asio::awaitable<bool> sync(caller_lane& lane, std::string stream, deadline_t until);

    /// The next inspection looks for direct publishes in this stream, or in all captured streams.
    void note_growth(std::string_view stream);
    void note_unknown_growth() noexcept;

    /// Returns the captures whose queue has not been seen empty for some seconds, and starts that
    /// time again. They may only be busy.
    [[nodiscard]] std::vector<std::string> take_delayed();

    /// Returns the capture's stream. For a template, it is the one whose changes have waited
    /// longest.
    boost::asio::awaitable<std::string>
    find_delayed_stream(connection& db, std::string capture, deadline_t until) const;

private:
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<std::chrono::milliseconds> take_step();
    boost::asio::awaitable<void> inspect(connection& db, deadline_t until);
    boost::asio::awaitable<void> check_grown_streams(connection& db);
    boost::asio::awaitable<void> check_queue(connection& db);
    boost::asio::awaitable<bool> drain(connection& db, std::string stream);
    void note_backlog(const std::vector<std::string>& pending);
    void log_fault(const postgres_fault& fault);

    engine_loop& loop_;
    pool& pool_;
    const restore_detector& restores_;
    const std::function<void()> on_published_;
    store_observer& observer_;
    incident_list& incidents_;
    const bool notifies_;
    const bool is_read_only_;
    const std::chrono::milliseconds inspection_interval_;
    deadline_t next_inspection_{};
    deadline_t next_queue_check_{};
    deadline_t next_fault_log_{};
    std::map<std::string, std::string> cursors_; // For each capture, the last stream visited.
    std::map<std::string, deadline_t> empty_at_; // For each capture; see take_delayed().
    capture_generation generation_ = capture_generation::none;
    capture_list captures_;
    std::string stamp_; // Of captures_. Empty if the status must be read again.
    deadline_t status_expires_{};
    std::set<std::string> grown_;
    bool may_all_have_grown_ = false;
    bool has_captures_ = false;      // And the server accepts writes.
    bool is_step_requested_ = false; // By sync(), which should not wait for the pause.
    bool is_closing_ = false;
    signal wakeup_;
};

} // namespace streamld::store::postgres
