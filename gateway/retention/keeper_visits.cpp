// The keeper at a batch of streams. Their calls are under way together, so that they share commits,
// and one that fails or waits for a lock holds up no other.

#include "base/log.hpp"
#include "base/moment.hpp"
#include "hub/fanout.hpp"
#include "retention/keeper.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::int64_t failure_pause_ms = 1000; // Once more for each failure in a row.
constexpr std::int64_t failure_pause_ms_max = 6000;

/// A publisher, a consumer or another gateway was quicker.
bool is_lost_race(const store::error& fault) noexcept {
    return fault.which() == store::errc::precondition ||
           fault.which() == store::errc::consumers_behind ||
           fault.which() == store::errc::unknown_stream;
}

} // namespace

boost::asio::awaitable<void> keeper::visit_all(std::vector<store::stream_info> streams) {
    std::vector<visit> visits = begin_visits(std::move(streams));
    co_await for_each(visits, &keeper::judge);
    const auto others = std::stable_partition(visits.begin(), visits.end(), [](const visit& one) {
        return one.wanted.removes() || one.wanted.purges_tombstones || one.wanted.closes;
    });
    const std::span<visit> removing(visits.begin(), others);
    if (!removing.empty() && !is_stopped()) {
        try {
            co_await lookout_.refresh_common_rules();
            co_await for_each(removing, &keeper::carry_out);
        } catch (const store::error& fault) {
            count_failure(fault, 1);
            for (visit& one : removing)
                one.has_failed = true;
        }
    }
    for (visit& one : visits)
        end_visit(one);
}

std::vector<keeper::visit> keeper::begin_visits(std::vector<store::stream_info> streams) {
    std::vector<visit> visits;
    for (auto& stream : streams) {
        auto noted = notes_.extract(stream.stream);
        auto by = lookout_.rules().rule_for(stream.stream);
        if (!by || !stream.bounds.exists) continue;
        if (noted && noted.mapped().failures > 0 && noted.mapped().retry_at > now_) {
            due_.add(stream.stream, noted.mapped().retry_at);
            notes_.insert(std::move(noted));
            continue;
        }
        visits.push_back({std::move(stream), std::move(*by)});
        if (noted) visits.back().notes = std::move(noted.mapped());
    }
    return visits;
}

void keeper::end_visit(visit& one) {
    stream_notes& notes = one.notes;
    auto next_at = one.wanted.next_at;
    notes.failures = one.has_failed ? notes.failures + 1 : 0;
    if (one.has_failed) {
        const auto pause = std::min(notes.failures * failure_pause_ms, failure_pause_ms_max);
        next_at = notes.retry_at = present_moment() + pause;
    } else if (one.wanted.waits_for_consumers) {
        if (notes.retry_at <= now_) notes.retry_at = due_.reserve_retry(now_);
        next_at = std::min(next_at, notes.retry_at);
    }
    due_.add(one.stream.stream, next_at);
    if (notes.known.knows_something() || notes.retry_at > now_ || notes.occupied_at > 0)
        notes_.emplace(std::move(one.stream.stream), std::move(notes));
}

/// What has not had its turn within a round's time is due again: it was decided too long ago.
boost::asio::awaitable<void> keeper::for_each(std::span<visit> visits, step work) {
    const auto workers = std::min(visits.size(), calls_max_);
    for (std::size_t started = 0; started < workers; ++started)
        workers_.spawn("visits", work_off(visits, work));
    co_await workers_.join();
    for (visit& left : visits)
        left.wanted.next_at = now_;
}

boost::asio::awaitable<void> keeper::work_off(std::span<visit>& left, step work) {
    const auto until = std::chrono::steady_clock::now() + round_time;
    while (!left.empty() && !is_stopped() && std::chrono::steady_clock::now() < until) {
        visit& one = left.front();
        left = left.subspan(1);
        try {
            co_await (this->*work)(one);
        } catch (const store::error& fault) {
            one.wanted.next_at = now_ + 1;
            one.has_failed = !is_lost_race(fault);
            if (one.has_failed) count_failure(fault, one.notes.failures + 1);
        }
    }
}

boost::asio::awaitable<void> keeper::judge(visit& one) {
    const std::int64_t record_again_at = co_await record_occupancy(one);
    one.wanted =
        co_await one.notes.known.decide_on(engine_, one.by.rule, one.stream, now_, call_deadline());
    one.wanted.next_at = std::min(one.wanted.next_at, record_again_at);
}

/// A connection that holds a key publishes nothing, but its stream is in use and must not expire.
/// Returns when the record must be renewed.
boost::asio::awaitable<std::int64_t> keeper::record_occupancy(visit& one) {
    const auto seconds = one.by.rule.expire_after;
    if (!seconds || one.stream.bounds.is_closed || !leases_.holds_key_in(one.stream.stream)) {
        one.notes.occupied_at = 0;
        co_return never;
    }
    const std::int64_t interval_ms = std::max<std::int64_t>(*seconds, 1) * 1000 / 3;
    if (now_ >= one.notes.occupied_at + interval_ms) {
        store::amend_request record;
        record.append.stream = one.stream.stream;
        record.expected_epoch = one.stream.bounds.epoch;
        record.attributes[occupied_attribute] = std::to_string(now_);
        co_await engine_.amend(std::move(record), call_deadline());
        one.notes.occupied_at = now_;
    }
    co_return one.notes.occupied_at + interval_ms;
}

boost::asio::awaitable<void> keeper::carry_out(visit& one) {
    co_await lookout_.refresh_own_rule(one.stream.stream);
    if (is_stopped() || lookout_.rules().rule_for(one.stream.stream) != one.by) {
        one.wanted.next_at = now_;
        co_return;
    }
    if (one.wanted.closes) {
        const bool has_closed = co_await engine_.abandon(one.stream, call_deadline());
        if (has_closed) ++registry_.abandoned_streams;
    }
    if (one.wanted.deletes)
        co_await expire(one);
    else if (one.wanted.trim_through || one.wanted.purges_tombstones)
        co_await trim(one);
}

/// It needs no condition: a stream that was made again meanwhile begins behind these numbers.
boost::asio::awaitable<void> keeper::trim(visit& one) {
    store::trim_request wanted;
    wanted.stream = one.stream.stream;
    const store::retention_rule& rule = one.by.rule;
    wanted.through = one.wanted.trim_through.value_or(one.stream.bounds.horizon);
    // Consumers cannot read kept events, so they do not hold back a purge.
    wanted.guard_consumers = rule.guard_consumers && one.wanted.trim_through;
    wanted.keep_latest = rule.keep_latest;
    wanted.tombstone_age = rule.tombstone_age.value_or(store::default_tombstone_age);
    const auto outcome = co_await engine_.trim(std::move(wanted), call_deadline());
    if (rule.keep_latest) one.notes.known.record_purge(now_, outcome.info.bounds.horizon);
    readers_.trimmed(one.stream.stream, outcome.info.bounds.horizon);
    registry_.count(one.by, {outcome.removed, 0});
}

boost::asio::awaitable<void> keeper::expire(visit& one) {
    store::delete_request wanted;
    wanted.stream = one.stream.stream;
    wanted.expected_head = one.stream.bounds.head;
    wanted.expected_epoch = one.stream.bounds.epoch;
    wanted.guard_consumers = one.by.rule.guard_consumers;
    const auto gone = co_await engine_.delete_stream(std::move(wanted), call_deadline());
    one.notes = {};
    registry_.count(one.by, {gone.bounds.head - gone.bounds.horizon, 1});
    log::write(log::level::debug, "retention", "stream expired", {{"stream", gone.stream}});
}

} // namespace streamld::retention
