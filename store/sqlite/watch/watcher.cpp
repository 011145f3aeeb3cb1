#include "store/sqlite/watch/watcher.hpp"

#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/schema/schema.hpp"
#include "store/sqlite/stream_table.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

// Limits the memory of a poll. Beyond it, the observer must check all streams, because the
// changes cannot be divided among several calls of store_observer::grown().
constexpr std::int64_t report_max = 131'072;
constexpr std::size_t reported_heads_max = 4096;

// So much is read on the way; what is more is a reader's work.
constexpr std::size_t paged_streams_max = 16;
constexpr std::int64_t page_events_max = 64;
constexpr std::size_t page_bytes_max = std::size_t{256} << 10;

} // namespace

watcher::watcher(engine_services& engine, std::chrono::milliseconds poll_interval)
    : engine_(engine), poll_interval_(poll_interval), signal_(engine.settings.path) {
    open();
    const std::int64_t newest = newest_change(*db_);
    engine_.writer.update([newest](writer_state& state) { state.reported = newest; });
    engine_.restores.remember(find_newest_publish(*db_));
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

void watcher::start(std::function<void()> request_turn) {
    request_turn_ = std::move(request_turn);
    thread_ = std::thread([this] { run(); });
}

void watcher::open() {
    db_ = open_connection(engine_.settings, true);
    data_version_ = db_->integer_of("PRAGMA data_version");
}

void watcher::run() {
    file_signal::wait_exactly();
    while (!is_closed_.load()) {
        try {
            take_step();
        } catch (const error& fault) {
            db_.reset();
            has_missed_ = true;
            facts_ = {};
            elapsed_since_ = clock::now() - facts_.elapsed;
            engine_.incidents.job_failed({work_kind::file_watch}, fault, classify(fault).for_log());
            // Continuous writes must not make this loop spin.
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
    }
}

void watcher::take_step() {
    facts_.elapsed = duration_cast<std::chrono::microseconds>(clock::now() - elapsed_since_);
    const watch_step step = next_watch_step(facts_, engine_.writer.get(), poll_interval_);
    switch (step.action) {
    case watch_step::check:
        return check();
    case watch_step::report:
        return report();
    case watch_step::sleep:
        return std::this_thread::sleep_for(step.timeout);
    case watch_step::wait_for_writer:
        return signal_.wait_for_poke(duration_cast<std::chrono::milliseconds>(step.timeout));
    case watch_step::wait_for_signal:
        facts_.is_signaled = signal_.wait(step.timeout);
        facts_.has_timed_out = !facts_.is_signaled;
    }
}

void watcher::check() {
    // The frequent checks skip this, because it would delay the commit that they wait for.
    if (facts_.is_signaled || !db_ || clock::now() >= next_periodic_check_) engine_.files.check();
    if (!db_) open();
    if (facts_.is_signaled) {
        facts_.has_found_commit = false;
        elapsed_since_ = clock::now();
    }
    facts_.is_signaled = facts_.has_timed_out = false;
    facts_.has_unreported = read_changes();
    facts_.transaction = unreported_.empty() ? 0 : engine_.writer.get().transaction;
    if (!facts_.has_unreported) check_periodically();
}

/// Returns true if there was a commit. Its changes are then in unreported_, deletions first.
bool watcher::read_changes() {
    constexpr const char* select_deletions = R"(
        SELECT name, head, change_number
        FROM streamld_deleted
        WHERE change_number > ?1
        ORDER BY change_number
        LIMIT ?2)";
    unreported_.clear();
    const std::int64_t after =
        engine_.writer.update([](writer_state& state) { state.requests_check = false; }).reported;
    const newest_publish known = engine_.restores.newest();
    // While this row is open, all statements read the same snapshot.
    const auto snapshot = db_->query("PRAGMA data_version");
    snapshot->step();
    const auto version = snapshot->get<std::int64_t>();
    if (version == std::exchange(data_version_, version) && !has_missed_) return false;
    if (supported_format(*db_, engine_.settings.path) == 1 ||
        engine_.restores.is_restored(*db_, known)) {
        snapshot->reset();
        has_missed_ = true;
        request_turn_();
        return false;
    }
    for (const auto row = db_->query(select_deletions, after, report_max + 1); row->step();) {
        change& added = unreported_.emplace_back();
        std::tie(added.stream.stream, added.stream.head, added.number) =
            row->get<std::string, offset_t, std::int64_t>();
        added.stream.is_deleted = true;
    }
    const auto streams = changed_streams(*db_, after, report_max + 1);
    // A few new events are read here, which saves the handover to a reader's thread.
    const bool reads_events = unreported_.size() + streams.size() <= paged_streams_max;
    for (const stream_row& row : streams) {
        const stream_info& info = row.info;
        unreported_.push_back(
            {{info.stream, info.bounds.head, info.bounds.is_closed}, row.change_number}
        );
        if (reads_events && engine_.observer.is_followed(info.stream))
            unreported_.back().stream.page = newest_events(row);
    }
    return true;
}

void watcher::report() {
    const std::int64_t reported = engine_.writer.get().reported;
    const bool is_lost = has_missed_ || std::ssize(unreported_) > report_max;
    std::int64_t newest = is_lost ? newest_change(*db_) : reported;
    std::vector<store_observer::grown_stream> grown;
    for (change& one : std::exchange(unreported_, {})) {
        newest = std::max(newest, one.number);
        if (one.number > reported) grown.push_back(std::move(one.stream));
    }
    if (!grown.empty() && grown.front().is_deleted) request_turn_();
    if (!is_lost && !grown.empty()) engine_.files.make_durable(newest);
    engine_.writer.update([newest](writer_state& state) {
        state.reported = std::max(state.reported, newest);
    });
    if (is_lost)
        engine_.observer.look_at_all();
    else if (!grown.empty())
        engine_.observer.grown(std::move(grown));
    has_missed_ = facts_.has_unreported = false;
    if (!std::exchange(facts_.has_found_commit, true)) elapsed_since_ = clock::now();
    engine_.incidents.job_succeeded(
        {work_kind::file_watch}, "the store can be watched for changes again"
    );
    check_periodically();
}

void watcher::check_periodically() {
    if (clock::now() < next_periodic_check_) return;
    next_periodic_check_ = clock::now() + poll_interval_;
    try {
        if (request_turn_ && !requested_sweeps(*db_).empty()) request_turn_();
        std::string stamp = read_capture_stamp(*db_);
        if (stamp != capture_stamp_) captures_ = read_capture_status(*db_);
        capture_stamp_ = std::move(stamp);
        engine_.observer.captures_inspected(captures_);
    } catch (const storage_fault&) {
        // A missing view must not interrupt delivery, and read_changes() reports the faults of the
        // file.
    }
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
