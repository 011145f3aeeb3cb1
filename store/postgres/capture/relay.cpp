#include "store/postgres/capture/relay.hpp"

#include "store/postgres/caller_lane.hpp"
#include "store/postgres/capture/state.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/watch/restore_detector.hpp"
#include "store/postgres/writes.hpp"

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

} // namespace

boost::asio::awaitable<std::string>
find_newest_queued(connection& db, std::string stream, std::string through, deadline_t until) {
    query find_objects(find_capture_generation);
    find_objects.allow_prepare();
    const result objects = co_await ask(db, std::move(find_objects), until);
    const capture_generation generation = capture_generation_of(objects);
    if (generation == capture_generation::none) co_return std::string();
    query find_newest(capture_queries_for(generation).newest_queued);
    find_newest.text(stream).text(through).allow_prepare();
    const result newest = co_await ask(db, std::move(find_newest), until);
    co_return newest.text(0, 0);
}

capture_relay::capture_relay(
    engine_loop& loop,
    pool& connections,
    const restore_detector& restores,
    std::function<void()> on_published,
    store_observer& observer,
    const open_options& options
)
    : loop_(loop), pool_(connections), restores_(restores), on_published_(std::move(on_published)),
      observer_(observer), notifies_(options.postgres.notify),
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
            failure_.reset();
        } catch (const postgres_fault& fault) {
            failure_.emplace(fault.which(), fault.detail());
            log_fault(fault);
        } catch (const error& failure) {
            failure_ = failure;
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
    const result pending = co_await ask(*db, std::move(find_pending), started + relay_timeout);
    note_backlog(pending);
    if (pending.rows() == 0) {
        // Without the list of progress.sql, the poll passes the rows that a snapshot retains.
        const auto elapsed = std::chrono::duration_cast<milliseconds>(clock::now() - started);
        co_return std::clamp(4 * elapsed, relay_pause, relay_pause_max);
    }
    milliseconds pause = relay_pause;
    for (int row = 0; row < pending.rows() && !is_closing_; ++row) {
        const std::string stream = pending.text(row, 0);
        const bool has_more = co_await drain(*db, stream);
        if (has_more) pause = {};
    }
    on_published_();
    co_return pause;
}

boost::asio::awaitable<void> capture_relay::inspect(connection& db, deadline_t until) {
    next_inspection_ = clock::now() + inspection_interval_;
    query find_objects(find_capture_generation);
    find_objects.allow_prepare();
    const result objects = co_await ask(db, std::move(find_objects), until);
    generation_ = capture_generation_of(objects);
    const bool may_write = objects.boolean(0, 1) && !is_read_only_;
    has_captures_ = may_write && generation_ != capture_generation::none;
    std::string stamp;
    if (generation_ == capture_generation::current) {
        if (may_write) co_await check_grown_streams(db);
        if (may_write && objects.boolean(0, 2)) co_await check_queue(db);
        until = clock::now() + relay_inspection_timeout;
        query read_stamp("SELECT streamld.capture_stamp()");
        read_stamp.allow_prepare();
        const result row = co_await ask(db, std::move(read_stamp), until);
        stamp = row.text(0, 0);
    }
    bool needs_inspection = false;
    if (generation_ == capture_generation::none) {
        captures_.clear();
    } else if (stamp.empty() || stamp != stamp_ || clock::now() >= status_expires_) {
        query read_status(capture_queries_for(generation_).status);
        const result rows = co_await ask(db, std::move(read_status), until);
        const std::size_t known = captures_.size();
        captures_ = parse_capture_status(rows, generation_);
        if (captures_.size() > known) note_unknown_growth();
        status_expires_ = clock::now() + status_age_max;
        for (int row = 0; row < rows.rows(); ++row)
            needs_inspection |= may_write && rows.text(row, rows.columns() - 1) == "true";
        if (may_write && generation_ == capture_generation::current && !captures_.empty()) {
            // The repair of any one capture updates the shared objects.
            query find_updates(find_capture_updates);
            const result updates = co_await ask(db, std::move(find_updates), until);
            captures_.front().is_outdated |= updates.boolean(0, 0) || updates.boolean(0, 1);
        }
    }
    stamp_ = needs_inspection ? "" : stamp;
    observer_.captures_inspected(captures_);
    has_captures_ = has_captures_ && !captures_.empty();
    if (!needs_inspection) co_return;

    std::vector<query> pipeline = begin_write(until);
    pipeline.emplace_back("SELECT streamld.capture_inspect()");
    pipeline.emplace_back(queries::commit);
    co_await db.exchange(std::move(pipeline), until);
}

void capture_relay::note_backlog(const result& pending) {
    std::set<std::string_view> waiting;
    for (int row = 0; row < pending.rows(); ++row)
        waiting.insert(pending.bytes(row, 0));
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
    query find_oldest("SELECT streamld.capture_oldest_stream($1)");
    find_oldest.text(capture);
    try {
        const result oldest = co_await ask(db, std::move(find_oldest), until);
        co_return oldest.is_null(0, 0) ? capture : oldest.text(0, 0);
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
    std::vector<query> pipeline = begin_write(until);
    const std::vector<std::string> names(grown_.begin(), grown_.end());
    pipeline
        .emplace_back("SELECT streamld.capture_check_heads(nullif(ARRAY(SELECT "
                      "json_array_elements_text($1::json)), '{}'))")
        .text(column_names_json(names))
        .allow_prepare();
    pipeline.emplace_back(queries::commit);
    grown_.clear();
    may_all_have_grown_ = false;
    try {
        co_await db.exchange(std::move(pipeline), until);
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
    std::vector<query> pipeline = begin_write(until);
    pipeline.emplace_back("SELECT streamld.capture_check_queue()");
    pipeline.emplace_back(queries::commit);
    const auto schedule_next = [&] {
        next_queue_check_ =
            started +
            std::clamp<clock::duration>(
                100 * (clock::now() - started), queue_check_interval_min, queue_check_interval_max
            );
    };
    try {
        co_await db.exchange(std::move(pipeline), until);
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
    pipeline.emplace_back(capture_queries_for(generation_).publish)
        .text(stream)
        .text(cursors_[stream])
        .allow_prepare();
    pipeline.emplace_back(queries::commit);
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), until);
    const result& cursor = results.at(results.size() - 2);
    if (cursor.is_null(0, 0)) co_return false;
    cursors_[stream] = cursor.text(0, 0);
    co_return true;
}

void capture_relay::log_fault(const postgres_fault& fault) {
    // The watcher reports lost connections.
    if (!has_captures_ || fault.ends_connection() || fault.is_read_only() ||
        clock::now() < next_fault_log_)
        return;
    next_fault_log_ = clock::now() + std::chrono::minutes(1);
    observer_.warning("cannot publish captured changes, which remain queued: " + fault.for_log());
}

} // namespace streamld::store::postgres
