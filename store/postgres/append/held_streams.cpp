#include "store/postgres/append/held_streams.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::size_t lanes = 4;

// The longest single wait for a lock, alone and where other held streams wait for a lane.
constexpr milliseconds wait_alone{1000};
constexpr milliseconds wait_in_turn{250};
constexpr milliseconds wait_least{10};

// What still waits when the engine closes is given so much longer.
constexpr milliseconds wait_at_close{500};

// A stream that is held this long is checked, in case its holder was lost.
constexpr milliseconds suspicious_hold{500};

} // namespace

held_streams::held_streams(
    engine_loop& loop,
    pool& connections,
    incident_list& incidents,
    group_commit& commit,
    const open_options& options
)
    : loop_(loop), pool_(connections), incidents_(incidents), commit_(commit), options_(options),
      has_turn_(loop.executor()) {}

void held_streams::start() {
    for (std::size_t lane = 0; lane < lanes; ++lane)
        loop_.spawn(serve());
}

void held_streams::add(append_list found) {
    // From the last to the first, so that each goes in front of its stream's queue.
    while (!found.empty()) {
        append_list last;
        last.push_back(std::move(found.back()));
        found.pop_back();
        const std::string stream = last.front()->publish.request.stream;
        const auto [place, is_new] = streams_.try_emplace(stream);
        if (is_new) {
            place->second.since = clock::now();
            turns_.push_back(stream);
        }
        place->second.queue.push_front(std::move(last));
    }
    note_count();
    has_turn_.notify();
}

void held_streams::push(pending_ptr next) {
    streams_.at(next->publish.request.stream).queue.push(std::move(next));
}

void held_streams::refuse_late(deadline_t now) {
    const classified_error fault(failure_cause::stream_locked);
    for (auto& [name, held] : streams_) {
        append_list late = held.queue.take_late(now);
        refuse(late, fault);
    }
}

void held_streams::close() noexcept {
    is_closing_ = true;
    for (auto& [name, held] : streams_)
        held.queue.hurry(clock::now() + wait_at_close);
    has_turn_.notify();
}

boost::asio::awaitable<void> held_streams::serve() {
    for (;;) {
        while (turns_.empty()) {
            if (is_closing_ && streams_.empty()) co_return;
            co_await has_turn_.wait(deadline_t::max());
        }
        const std::string stream = std::move(turns_.front());
        turns_.pop_front();
        // The entry stays: only the lane that has the stream's turn removes it.
        held_stream& held = streams_.at(stream);
        const bool is_reached = co_await attempt(stream, held);
        if (held.queue.empty()) {
            finish(stream);
            continue;
        }
        turns_.push_back(stream);
        if (!is_reached) {
            // The database is away: its return is looked for now and then.
            co_await has_turn_.wait(clock::now() + wait_in_turn);
        }
    }
}

/// False if no connection could be had.
boost::asio::awaitable<bool> held_streams::attempt(const std::string& stream, held_stream& held) {
    if (held.queue.empty()) co_return true;
    lease db;
    std::optional<postgres_fault> fault;
    try {
        db = co_await pool_.acquire(workload::held_publish, held.queue.earliest_deadline());
    } catch (const postgres_fault& caught) {
        fault = caught;
    } catch (const error&) {
        co_return false;
    }
    if (fault) {
        const auto oldest = clock::now() - options_.postgres.outage_patience;
        commit_.refuse_all(held.queue.take_older(oldest), *fault);
        co_return false;
    }
    append_list members = held.queue.take_group(options_.group_events_max, group_bytes_max);
    postgres::refuse_late(members, clock::now(), true);
    if (members.empty()) co_return true;
    const milliseconds wait = patience(members);
    append_list left = co_await commit_.run(*db, std::move(members), wait);
    const bool was_released = left.empty() && !db->is_broken() && !db->is_overdue();
    if (!left.empty() && clock::now() - held.since > suspicious_hold) report(stream, held);
    held.queue.push_front(std::move(left));
    if (is_closing_) held.queue.hurry(clock::now() + wait_at_close);
    if (was_released && turns_.size() > 1) co_await attempt_together(*db);
    co_return true;
}

/// Tries the streams that wait for a lane in one transaction, without waiting for locks. Another
/// gateway's commit releases hundreds of streams at once. With one commit for each of them, new
/// publishes could arrive faster than the lanes finish.
boost::asio::awaitable<void> held_streams::attempt_together(connection& db) {
    const std::deque<std::string> taken = std::exchange(turns_, {});
    append_queue waiting;
    for (const std::string& stream : taken)
        for (pending_ptr& next : streams_.at(stream).queue.take_all())
            waiting.push(std::move(next));
    append_list members = waiting.take_group(options_.group_events_max, group_bytes_max);
    add(waiting.take_all());
    postgres::refuse_late(members, clock::now(), true);
    if (!members.empty()) {
        append_list left = co_await commit_.run(db, std::move(members), milliseconds(0));
        add(std::move(left));
    }
    // The streams keep their order, so each of them eventually gets a lane that waits for its lock.
    for (auto stream = taken.rbegin(); stream != taken.rend(); ++stream) {
        append_queue& queue = streams_.at(*stream).queue;
        if (is_closing_) queue.hurry(clock::now() + wait_at_close);
        if (queue.empty())
            finish(*stream);
        else
            turns_.push_front(*stream);
    }
    has_turn_.notify();
}

milliseconds held_streams::patience(const append_list& members) const {
    deadline_t earliest = deadline_t::max();
    for (const auto& member : members)
        earliest = std::min(earliest, member->deadline);
    const auto left = std::chrono::duration_cast<milliseconds>(earliest - clock::now());
    return std::clamp(left, wait_least, turns_.empty() ? wait_alone : wait_in_turn);
}

void held_streams::report(const std::string& stream, held_stream& held) {
    held.is_reported = true;
    incidents_.request_check({work_kind::stream_lock, stream});
    incidents_.job_failed(
        {work_kind::held_stream, stream},
        classified_error(failure_cause::stream_locked),
        "publishes to stream \"" + stream + "\" are blocked by another transaction"
    );
}

void held_streams::finish(const std::string& stream) {
    constexpr const char* recovery = "no more publishes are waiting for stream \"";
    if (streams_.at(stream).is_reported)
        incidents_.job_succeeded({work_kind::held_stream, stream}, recovery + stream + '"');
    streams_.erase(stream);
    note_count();
    if (is_closing_ && streams_.empty()) has_turn_.notify();
}

void held_streams::note_count() noexcept {
    count_.store(streams_.size(), std::memory_order_relaxed);
}

} // namespace streamld::store::postgres
