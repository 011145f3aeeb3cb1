#include "store/postgres/capture/relay.hpp"

#include "store/postgres/caller_lane.hpp"
#include "store/postgres/capture/state.hpp"
#include "store/postgres/watch/restore_detector.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// A step costs about the same for one change as for ten, so the relay also pauses while it is busy.
constexpr milliseconds relay_pause{50};
constexpr milliseconds relay_pause_max{1000};
constexpr milliseconds sync_pause_min{8};
constexpr milliseconds sync_pause_max{128};
constexpr std::chrono::seconds relay_inspection_timeout{5};
constexpr std::chrono::seconds relay_timeout{30};

// The stamp does not cover everything, such as the attributes of roles.
constexpr std::chrono::minutes status_age_max{1};
constexpr std::size_t grown_streams_max = 10'000;
constexpr std::chrono::seconds queue_check_interval_min{30};
constexpr std::chrono::minutes queue_check_interval_max{5};
constexpr std::chrono::seconds suspicious_backlog_age{5};

boost::asio::awaitable<capture_installation>
read_capture_installation(connection& db, deadline_t until) {
    query select(find_capture_installation);
    const result row = co_await ask(db, std::move(select.allow_prepare()), until);
    co_return row.one<capture_installation>();
}

} // namespace

boost::asio::awaitable<std::string>
find_newest_queued(connection& db, std::string stream, std::string through, deadline_t until) {
    const capture_installation installed = co_await read_capture_installation(db, until);
    if (installed.generation == capture_generation::none) co_return std::string();
    query find_newest(capture_queries_for(installed.generation).newest_queued, stream, through);
    const result newest = co_await ask(db, std::move(find_newest.allow_prepare()), until);
    co_return newest.one<std::string>();
}

// NOLINTNEXTLINE(readability-function-size): each parameter is a dependency.
capture_relay::capture_relay(
    engine_loop& loop,
    pool& connections,
    const restore_detector& restores,
    std::function<void()> on_published,
    store_observer& observer,
    incident_list& incidents,
    const open_options& options
)
    : loop_(loop), pool_(connections), restores_(restores), on_published_(std::move(on_published)),
      observer_(observer), incidents_(incidents), notifies_(options.postgres.notify),
      is_read_only_(options.postgres.is_read_only),
      inspection_interval_(
          is_read_only_ ? relay_pause_max
                        : std::clamp(options.poll_interval, relay_pause, relay_pause_max)
      ),
      wakeup_(loop.executor()) {}

void capture_relay::start() {
    loop_.spawn(run());
}

void capture_relay::close() noexcept {
    is_closing_ = true;
    wakeup_.notify();
}

boost::asio::awaitable<bool>
capture_relay::sync(caller_lane& lane, std::string stream, deadline_t until) {
    std::string through = "NaN";
    signal timer(loop_.executor());
    for (milliseconds pause = sync_pause_min; clock::now() + pause < until;
         pause = std::min(2 * pause, sync_pause_max)) {
        auto work = [stream, through, until](connection& db) {
            return find_newest_queued(db, stream, through, until);
        };
        through = co_await lane.look_up<std::string>(std::move(work), until);
        if (through.empty()) co_return true;
        if (pause == sync_pause_min) {
            is_step_requested_ = true;
            wakeup_.notify();
        }
        co_await timer.wait(clock::now() + pause);
    }
    co_return false;
}

boost::asio::awaitable<void> capture_relay::run() {
    milliseconds pause = relay_pause;
    while (!is_closing_) {
        if (!is_step_requested_) co_await wakeup_.wait(clock::now() + pause);
        is_step_requested_ = false;
        if (is_closing_) break;
        pause = relay_pause;
        // After a restore, the epochs must be renewed before any sequence number is assigned.
        if (!is_read_only_ && !restores_.is_verified()) continue;
        pause = relay_pause_max;
        try {
            pause = co_await take_step();
            incidents_.job_succeeded({work_kind::capture_relay});
        } catch (const error& failure) {
            incidents_.job_failed({work_kind::capture_relay}, failure, {});
            if (const auto* fault = dynamic_cast<const postgres_fault*>(&failure))
                log_fault(*fault);
        }
    }
}

/// Publishes one batch for each capture. Returns the pause before the next step.
boost::asio::awaitable<milliseconds> capture_relay::take_step() {
    const auto until = clock::now() + relay_inspection_timeout;
    const lease db = co_await pool_.acquire(workload::upkeep, until);
    if (clock::now() >= next_inspection_) co_await inspect(*db, until);
    if (!has_captures_ || !restores_.is_verified()) co_return inspection_interval_;

    const auto started = clock::now();
    query find_pending(capture_queries_for(generation_).backlog);
    find_pending.allow_prepare();
    const result rows = co_await ask(*db, std::move(find_pending), started + relay_timeout);
    const auto pending = rows.all<std::string>();
    note_backlog(pending);
    if (pending.empty()) {
        // Without the list of progress.sql, the poll passes the rows that a snapshot retains.
        const auto elapsed = std::chrono::duration_cast<milliseconds>(clock::now() - started);
        co_return std::clamp(4 * elapsed, relay_pause, relay_pause_max);
    }
    milliseconds pause = relay_pause;
    for (const std::string& stream : pending) {
        if (is_closing_) break;
        const bool has_more = co_await drain(*db, stream);
        if (has_more) pause = {};
    }
    on_published_();
    co_return pause;
}

boost::asio::awaitable<void> capture_relay::inspect(connection& db, deadline_t until) {
    next_inspection_ = clock::now() + inspection_interval_;
    const capture_installation installed = co_await read_capture_installation(db, until);
    generation_ = installed.generation;
    const bool may_write = installed.is_writable && !is_read_only_;
    has_captures_ = may_write && generation_ != capture_generation::none;
    std::string stamp;
    if (generation_ == capture_generation::current) {
        if (may_write) co_await check_grown_streams(db);
        if (may_write && installed.may_check_queue) co_await check_queue(db);
        until = clock::now() + relay_inspection_timeout;
        query read_stamp("SELECT streamld.capture_stamp()");
        read_stamp.allow_prepare();
        const result row = co_await ask(db, std::move(read_stamp), until);
        stamp = row.one<std::string>();
    }
    bool needs_inspection = false;
    if (generation_ == capture_generation::none) {
        captures_.clear();
    } else if (stamp.empty() || stamp != stamp_ || clock::now() >= status_expires_) {
        const auto results = co_await db.exchange(capture_status_pipeline(generation_), until);
        capture_report report = parse_capture_status(results.back(), generation_);
        if (report.captures.size() > captures_.size()) note_unknown_growth();
        captures_ = std::move(report.captures);
        status_expires_ = clock::now() + status_age_max;
        needs_inspection = may_write && report.needs_inspection;
        if (may_write && generation_ == capture_generation::current && !captures_.empty()) {
            // The repair of any one capture updates the shared objects.
            const result row = co_await ask(db, query(find_capture_updates), until);
            const auto updates = row.one<capture_updates>();
            captures_.front().is_outdated |= updates.needs_functions || updates.needs_indexes;
        }
    }
    stamp_ = needs_inspection ? "" : stamp;
    observer_.captures_inspected(captures_);
    has_captures_ = has_captures_ && !captures_.empty();
    if (needs_inspection)
        co_await write_durably(db, query("SELECT streamld.capture_inspect()"), until);
}

void capture_relay::note_backlog(const std::vector<std::string>& pending) {
    const std::set<std::string_view> waiting(pending.begin(), pending.end());
    const auto now = clock::now();
    for (auto& [capture, empty_at] : empty_at_)
        if (!waiting.contains(capture)) empty_at = now;
}

std::vector<std::string> capture_relay::take_delayed() {
    std::vector<std::string> delayed;
    const auto now = clock::now();
    auto known = std::exchange(empty_at_, {});
    if (is_read_only_) return delayed;
    for (const capture_status& capture : captures_) {
        const deadline_t empty_at = known.try_emplace(capture.stream, now).first->second;
        const bool is_delayed = now - empty_at >= suspicious_backlog_age;
        empty_at_.emplace(capture.stream, is_delayed ? now : empty_at);
        if (is_delayed) delayed.push_back(capture.stream);
    }
    return delayed;
}

boost::asio::awaitable<std::string>
capture_relay::find_delayed_stream(connection& db, std::string capture, deadline_t until) const {
    const auto status = std::ranges::find(captures_, capture, &capture_status::stream);
    if (status == captures_.end() || !status->streams.is_prefix) co_return capture;
    query find_oldest("SELECT streamld.capture_oldest_stream($1)", capture);
    try {
        const result oldest = co_await ask(db, std::move(find_oldest), until);
        co_return oldest.one<std::optional<std::string>>().value_or(capture);
    } catch (const postgres_fault& fault) {
        if (fault.which() != errc::foreign) throw; // An earlier script lacks the function.
    }
    co_return capture;
}

void capture_relay::note_growth(std::string_view stream) {
    if (may_all_have_grown_ || captures_.find(stream) == nullptr) return;
    grown_.emplace(stream);
    if (grown_.size() > grown_streams_max) note_unknown_growth();
}

void capture_relay::note_unknown_growth() noexcept {
    may_all_have_grown_ = true;
    grown_.clear();
}

/// Finds the events that were published directly; see capture_check_heads().
boost::asio::awaitable<void> capture_relay::check_grown_streams(connection& db) {
    if (grown_.empty() && !may_all_have_grown_) co_return;
    const auto until = clock::now() + relay_timeout;
    const std::vector<std::string> names(grown_.begin(), grown_.end());
    query check("SELECT streamld.capture_check_heads(nullif($1, '{}'))", names);
    grown_.clear();
    may_all_have_grown_ = false;
    try {
        co_await write_durably(db, std::move(check.allow_prepare()), until);
    } catch (const error&) {
        note_unknown_growth();
        throw;
    }
}

/// See capture_check_queue(). An old snapshot makes it slow, so the interval follows its duration.
boost::asio::awaitable<void> capture_relay::check_queue(connection& db) {
    const auto started = clock::now();
    if (started < next_queue_check_) co_return;
    const auto until = started + relay_timeout;
    const auto schedule_next = [&] {
        next_queue_check_ =
            started +
            std::clamp<clock::duration>(
                100 * (clock::now() - started), queue_check_interval_min, queue_check_interval_max
            );
    };
    try {
        co_await write_durably(db, query("SELECT streamld.capture_check_queue()"), until);
    } catch (const error&) {
        schedule_next();
        throw;
    }
    schedule_next();
}

/// Returns true if the capture may have more queued changes.
boost::asio::awaitable<bool> capture_relay::drain(connection& db, std::string stream) {
    const auto until = clock::now() + relay_timeout;
    std::vector<query> pipeline = begin_write(until);
    if (!notifies_) pipeline.emplace_back("SET LOCAL streamld.notify = off");
    query publish(capture_queries_for(generation_).publish, stream, cursors_[stream]);
    publish.allow_prepare();
    const result row = co_await commit_with(db, std::move(pipeline), std::move(publish), until);
    const auto last_stream = row.one<std::optional<std::string>>();
    if (last_stream) cursors_[stream] = *last_stream;
    co_return last_stream.has_value();
}

void capture_relay::log_fault(const postgres_fault& fault) {
    // The poller reports lost connections.
    if (!has_captures_ || fault.ends_connection() || fault.is_read_only() ||
        clock::now() < next_fault_log_)
        return;
    next_fault_log_ = clock::now() + std::chrono::minutes(1);
    observer_.warning("cannot publish captured changes, which remain queued: " + fault.for_log());
}

} // namespace streamld::store::postgres
