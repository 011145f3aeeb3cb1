#include "store/sqlite/watch/watcher.hpp"

#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/retention/sweeper.hpp"
#include "store/sqlite/schema/schema.hpp"
#include "store/sqlite/stream_table.hpp"
#include "store/sqlite/watch/watch_step.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

// Limits the memory of a poll. Beyond it, the observer must check all streams. The changes are not
// reported in pages, because a replica or mirror must see a revocation before the events after it.
constexpr std::int64_t report_max = 131'072;
constexpr std::size_t reported_heads_max = 4096;

// So much is read on the way; what is more is a reader's work.
constexpr std::size_t paged_streams_max = 16;
constexpr std::int64_t page_events_max = 64;
constexpr std::size_t page_bytes_max = std::size_t{256} << 10;

} // namespace

struct watcher::change {
    store_observer::grown_stream stream;
    std::int64_t number = 0;
};

watcher::watcher(
    const database_settings& settings,
    std::chrono::milliseconds poll_interval,
    incident_list& incidents,
    store_observer& observer,
    held_files& files,
    change_board& board
)
    : settings_(settings), poll_interval_(poll_interval), observer_(observer), files_(files),
      board_(board), signal_(settings.path), incidents_(incidents) {
    open();
    board_.raise_reported(newest_change(*db_));
    board_.restores().remember(find_newest_publish(*db_));
    check_periodically();
}

watcher::~watcher() {
    stop();
}

void watcher::stop() {
    is_closed_.store(true);
    signal_.poke();
    if (thread_.joinable()) thread_.join();
}

void watcher::start(std::function<void()> call_writer) {
    call_writer_ = std::move(call_writer);
    thread_ = std::thread([this] { serve(); });
}

void watcher::open() {
    db_ = open_connection(settings_, true);
    data_version_ = db_->integer_of("PRAGMA data_version");
}

void watcher::serve() {
    file_signal::wait_exactly();
    while (!is_closed_.load()) {
        const auto reason = signal_.wait(poll_interval_);
        if (is_closed_.load()) return;
        try {
            files_.check();
            if (!db_) open();
            if (reason == file_signal::reason::timeout) {
                look();
            } else {
                look_for_a_while();
            }
            check_periodically();
        } catch (const error& fault) {
            db_.reset();
            has_missed_ = true;
            incidents_.job_failed({work_kind::file_watch}, fault, fault.detail());
            // A signal that keeps coming must not make this loop spin.
            if (reason == file_signal::reason::written) signal_.wait(std::chrono::milliseconds(50));
        }
    }
}

// Our own writer's commits wake us, too, but it reports them itself, and while it is busy it looks
// for others' at each of its turns: there is nothing to do until it rests or has found one. Waking
// at each of its writes would cost a lone publisher much of its processor time.
void watcher::wait_for_writers_rest() noexcept {
    while (!board_.is_resting() && !is_poked_.load() && !is_closed_.load())
        signal_.wait_for_poke(poll_interval_);
}

// Without taking a signal, which would be lost to the looks that follow.
void watcher::wait_for_own_report() const {
    const auto turn = board_.turns();
    while (board_.is_writing() && board_.turns() == turn && !is_closed_.load())
        std::this_thread::sleep_for(std::chrono::microseconds(50));
}

// Looks again and again after the last signal, ever more rarely.
void watcher::look_for_a_while() {
    wait_for_writers_rest();
    files_.check();
    auto from = clock::now();
    bool is_seen = look();
    while (!is_closed_.load()) {
        const auto since = duration_cast<std::chrono::microseconds>(clock::now() - from);
        const auto pause = next_pause(since, is_seen);
        if (!pause || *pause >= poll_interval_) return;
        if (signal_.wait(*pause) != file_signal::reason::timeout) {
            wait_for_writers_rest();
            files_.check(); // Now, since the commit is not visible yet.
            from = clock::now();
            is_seen = false;
        }
        if (look() && !std::exchange(is_seen, true)) from = clock::now();
        check_periodically(); // Continuous writes keep this loop running.
    }
}

void watcher::check_periodically() {
    if (clock::now() < next_periodic_check_) return;
    next_periodic_check_ = clock::now() + poll_interval_;
    try {
        if (call_writer_ && !requested_sweeps(*db_).empty()) call_writer_();
        std::string stamp = read_capture_stamp(*db_);
        if (stamp != capture_stamp_) captures_ = read_capture_status(*db_);
        capture_stamp_ = std::move(stamp);
        observer_.captures_inspected(captures_);
    } catch (const storage_fault&) {
        // A missing view must not interrupt delivery, and look() reports the faults of the file.
    }
}

// Reports what was committed since the last look; true if there was something.
bool watcher::look() {
    is_poked_.store(false);
    std::vector<change> changes;
    bool is_restored = false;
    const auto known = board_.restores().newest();
    {
        // As long as its row is open, all that is read here is of one snapshot.
        const auto snapshot = db_->query("PRAGMA data_version");
        snapshot->step();
        const std::int64_t version = snapshot->integer(0);
        if (version == data_version_ && !has_missed_) return false;
        data_version_ = version;
        is_restored = supported_format(*db_, settings_.path) == 1 ||
                      board_.restores().is_restored(*db_, known);
        if (!is_restored) changes = changes_after(board_.reported());
    }
    if (is_restored) {
        has_missed_ = true;
        call_writer_();
        return false;
    }
    report(std::move(changes));
    return true;
}

void watcher::report(std::vector<change> changes) {
    // What is visible may be our own writer's, which is about to report it.
    if (!changes.empty()) wait_for_own_report();
    const std::int64_t reported = board_.reported();
    const bool is_lost = has_missed_ || changes.size() > static_cast<std::size_t>(report_max);
    std::int64_t newest = reported;
    std::vector<store_observer::grown_stream> grown;
    for (change& one : changes) {
        newest = std::max(newest, one.number);
        if (one.number > reported) grown.push_back(std::move(one.stream));
    }
    if (!grown.empty() && grown.front().is_deleted) call_writer_();
    if (is_lost) {
        newest = std::max(newest, newest_change(*db_));
        has_missed_ = false;
        board_.raise_reported(newest);
        observer_.look_at_all();
        incidents_.job_succeeded(
            {work_kind::file_watch}, "the store can be watched for changes again"
        );
        return;
    }
    if (!grown.empty()) files_.make_durable(newest);
    board_.raise_reported(newest);
    if (!grown.empty()) observer_.grown(std::move(grown));
}

std::vector<watcher::change> watcher::deletions_after(std::int64_t number) {
    std::vector<change> changes;
    constexpr const char* sql = R"(
        SELECT name, head, change_number
        FROM streamld_deleted
        WHERE change_number > ?1
        ORDER BY change_number
        LIMIT ?2)";
    for (const auto row = db_->query(sql, number, report_max + 1); row->step();) {
        change& added = changes.emplace_back();
        added.stream.stream = row->bytes(0);
        added.stream.head = row->integer(1);
        added.stream.is_deleted = true;
        added.number = row->integer(2);
    }
    return changes;
}

/// The streams that changed since, deletions first, and the newest events of those that somebody
/// follows, which saves a reader's thread its turn.
std::vector<watcher::change> watcher::changes_after(std::int64_t number) {
    std::vector<change> changes = deletions_after(number);
    const auto streams = changed_streams(*db_, number, report_max + 1);
    const bool reads_events = changes.size() + streams.size() <= paged_streams_max;
    for (const stream_row& row : streams) {
        const stream_info& info = row.info;
        changes.push_back(
            {{info.stream, info.bounds.head, info.bounds.is_closed}, row.change_number}
        );
        if (reads_events && observer_.is_followed(info.stream))
            changes.back().stream.page = newest_events(row);
    }
    return changes;
}

/// Null where they are many: a reader does not hold up the others then.
std::shared_ptr<const event_page> watcher::newest_events(const stream_row& of) {
    if (reported_heads_.size() > reported_heads_max) reported_heads_.clear();
    const offset_t head = of.info.bounds.head;
    auto& known = reported_heads_.try_emplace(of.info.stream, head - 1).first->second;
    const offset_t after = std::exchange(known, head);
    if (after < of.info.bounds.horizon || after >= head || head - after > page_events_max)
        return nullptr;
    event_page page = read_events(*db_, of, {.after = after, .bytes_max = page_bytes_max});
    if (std::ssize(page.events) < head - after ||
        page.events.back().payload.size() > page_bytes_max)
        return nullptr;
    return std::make_shared<event_page>(std::move(page));
}

} // namespace streamld::store::sqlite
