#include "retention/keeper.hpp"

#include "base/moment.hpp"
#include "retention/rule_metrics.hpp"
#include "store/backend/store_health.hpp"

#include <algorithm>
#include <exception>
#include <iterator>
#include <limits>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::chrono::seconds round_time{1};
constexpr std::size_t polled_streams_max = 500; // For each round and condition.
constexpr std::int64_t unreadable_pause_ms = 5000;
constexpr std::size_t labelled_rules_max = 100;
constexpr std::int64_t tolerated_delay_ms = 10'000;
constexpr std::chrono::seconds leader_report_interval{3};

agenda all_due_at(agenda old, std::int64_t now) {
    agenda anew;
    for (const auto& stream : old.take_due(never - 1, std::numeric_limits<std::size_t>::max()))
        anew.add(stream, now);
    return anew;
}

store::retention_action action_for(
    const decision& wanted, const store::retention_rule& rule, const store::stream_info& stream
) {
    store::retention_action action;
    action.expected = stream;
    action.closes = wanted.closes;
    action.deletes = wanted.deletes;
    action.guards_deletion = rule.guard_consumers;
    if (!wanted.trim_through && !wanted.purges_tombstones) return action;
    store::trim_request& trim = action.trim.emplace();
    trim.stream = stream.stream;
    trim.through = wanted.trim_through.value_or(stream.bounds.horizon);
    // Consumers cannot read kept events, so they do not hold back a purge.
    trim.guard_consumers = rule.guard_consumers && wanted.trim_through;
    trim.keep_latest = wanted.keeps_latest;
    trim.tombstone_age = rule.tombstone_age.value_or(store::default_tombstone_age);
    return action;
}

/// The streams from which something is due that the consumer of a pattern could hold back.
std::vector<findings*> guarded_removals(std::span<surveyed_stream> streams, std::int64_t now) {
    std::vector<findings*> due;
    for (auto& [by, found, progress] : streams)
        if ((by.rule.guard_consumers || found.emptied_through > 0) &&
            decide(by.rule, found, now).removes())
            due.push_back(&found);
    return due;
}

} // namespace

keeper::keeper(
    boost::asio::io_context& loop,
    store::backend& engine,
    fanout& readers,
    rule_registry& registry,
    const lease_registry& leases,
    std::string protected_stream
)
    : periodic_task(
          loop,
          {"retention", "cannot apply the retention rules, will retry", round_time},
          [this] { return run_round(); }
      ),
      engine_(engine), store_(engine), incidents_(engine.incidents()),
      protected_stream_(std::move(protected_stream)), registry_(registry), leases_(leases),
      lookout_(engine, registry, leases, due_), survey_(engine, engine), tenants_(engine, readers),
      leadership_(store_), writer_(loop, engine, readers, registry, retries_) {}

void keeper::start() {
    periodic_task::start();
    writer_.start();
}

void keeper::stop() {
    periodic_task::stop();
    writer_.stop();
}

boost::asio::awaitable<void> keeper::join() {
    co_await periodic_task::join();
    co_await writer_.join();
    co_await leadership_.release();
}

std::string keeper::metrics(const metrics_filter& is_visible) const {
    // No name contains this byte, so only a grant of the whole prefix covers the result.
    return rule_metrics(registry_, [&](std::string_view prefix) {
        return is_visible(std::string(prefix) + '\xff');
    });
}

boost::asio::awaitable<void> keeper::run_round() {
    try {
        // This precedes every decision. It is repeated because a restore can remove the record.
        if (!protected_stream_.empty()) co_await store_.protect(protected_stream_, call_deadline());
        if (registry_.configured()->is_applied) {
            co_await find_due_streams();
            co_await process_due_streams();
            if (due_.next_at() < now_ - tolerated_delay_ms)
                incidents_.note_failure(
                    {store::work_kind::retention},
                    store::error(store::errc::busy, "more streams are due than the store can trim")
                );
        } else {
            registry_.note_unknown_changes(); // In case a reload enables the rules again.
            registry_.want_commits(false);
            co_await leadership_.release();
        }
        co_await refresh_holds();
    } catch (const store::error& fault) {
        ++failures_;
        const bool has_rules = lookout_.has_rules() || !registry_.configured()->rules.empty();
        if (has_rules) incidents_.note_failure({store::work_kind::retention}, fault);
    } catch (const std::exception&) {
        ++failures_;
        report();
        throw;
    }
    report();
}

boost::asio::awaitable<void> keeper::find_due_streams() {
    const auto before = std::exchange(now_, present_moment());
    // If the clock was set back, the scheduled times would come too late.
    if (now_ < before)
        for (agenda* const streams : {&due_, &guarded_, &retries_})
            *streams = all_due_at(std::move(*streams), now_);
    co_await lookout_.refresh_rules(now_);
    const auto configured = registry_.configured();
    bool is_leader = false;
    if (lookout_.has_rules())
        is_leader = co_await leadership_.claim(*configured, holds_text(own_holds_.lasting(now_)));
    if (!is_leader) {
        survey_.clear();
        tenants_.clear();
        own_holds_.clear();
        pattern_searches_.clear();
    }
    lookout_.schedule_changes(is_leader);
    for (const auto& prefix : tenants_.notice_templates(now_))
        if (is_leader) lookout_.look_at({prefix, true});
    for (agenda* const polled : {&guarded_, &retries_})
        for (const auto& stream : polled->take_due(never - 1, polled_streams_max))
            due_.add(stream, now_);
    for (const auto& stream : own_holds_.streams())
        due_.add(stream, now_);
}

boost::asio::awaitable<void> keeper::process_due_streams() {
    // Scans alternate with due streams, so that a new rule for many streams delays no other.
    while (!is_stopped() && (due_.next_at() <= now_ || lookout_.is_scanning())) {
        const auto due_at = due_.next_at();
        auto due = due_.take_due(now_, batch_size_);
        co_await process(std::move(due), due_at);
        if (is_stopped()) co_return;
        auto scanned = co_await lookout_.next_scanned(batch_size_);
        co_await process(std::move(scanned), now_);
        if (is_overdue()) co_return;
    }
    if (!is_stopped()) co_await lookout_.find_empty_streams();
}

boost::asio::awaitable<void> keeper::process(std::vector<std::string> names, std::int64_t due_at) {
    if (names.empty()) co_return;
    const auto deadline = call_deadline();
    std::exception_ptr failure;
    try {
        auto batch = co_await plan_batch(names);
        const bool has_succeeded = co_await writer_.write(std::move(batch));
        if (!has_succeeded) leadership_.note_failure();
    } catch (const store::error&) {
        failure = std::current_exception();
    }
    // Smaller batches let a slow store meet its deadlines, and isolate an unreadable stream.
    const bool shrinks = failure || clock::now() >= deadline;
    batch_size_ =
        std::clamp<std::size_t>(shrinks ? names.size() / 4 : batch_size_ * 2, 1, batch_streams_max);
    if (!failure) co_return;
    leadership_.note_failure();
    for (const auto& name : names)
        due_.add(name, names.size() > 1 ? due_at : now_ + unreadable_pause_ms);
    std::rethrow_exception(failure);
}

boost::asio::awaitable<std::vector<planned_action>>
keeper::plan_batch(std::vector<std::string> names) {
    auto streams = co_await survey_.read(lookout_.rules(), names, now_, call_deadline());
    // The survey keeps the order, and omits the streams that no longer exist or have no rule.
    auto next = streams.begin();
    for (const std::string& name : names) {
        if (next != streams.end() && next->found.info.stream == name) {
            ++next;
            continue;
        }
        own_holds_.forget(name);
        pattern_searches_.forget(name);
    }
    if (lookout_.is_leader()) {
        co_await tenants_.examine(streams, now_);
        co_await find_pattern_consumers(
            engine_, guarded_removals(streams, now_), call_deadline(), &pattern_searches_
        );
    }
    std::vector<planned_action> batch;
    for (surveyed_stream& stream : streams) {
        lookout_.update_own_rule(stream.found.info.stream, stream.found.own_rule);
        if (auto action = plan(stream)) batch.push_back({stream.by, std::move(*action)});
    }
    if (batch.empty()) co_return batch;

    // After this call, every rule is at least as recent as the heads on which the actions depend.
    co_await lookout_.refresh_common_rules();
    std::erase_if(batch, [this](const planned_action& planned) {
        const std::string& stream = planned.action.expected.stream;
        const bool has_changed = lookout_.rules().rule_for(stream) != planned.by;
        if (has_changed) due_.add(stream, now_);
        return has_changed;
    });
    co_return batch;
}

/// Returns what must be written now, and schedules the stream's next check.
std::optional<store::retention_action> keeper::plan(surveyed_stream& stream) {
    const store::retention_rule& rule = stream.by.rule;
    const store::stream_info& info = stream.found.info;

    // A connection that holds a key publishes nothing, but its stream must not expire.
    std::optional<std::int64_t> occupied_at;
    if (rule.expire_after && !info.bounds.is_closed && leases_.holds_key_in(info.stream)) {
        const auto interval_ms = std::max<std::int64_t>(*rule.expire_after, 1) * 1000 / 3;
        if (now_ >= stream.found.occupied_at + interval_ms)
            occupied_at = stream.found.occupied_at = now_;
        due_.add(info.stream, stream.found.occupied_at + interval_ms);
    }

    // The leader is not notified of an empty stream, so the gateway that created it handles it.
    decision wanted;
    if (lookout_.is_leader() || !info.last_event_at) {
        stream.found.grace = registry_.outages.grace_at(present_moment());
        wanted = decide(rule, stream.found, now_);
        due_.add(info.stream, std::max(wanted.next_at, now_ + 1));
        if (stream.found.tenant_check_at <= now_) due_.add(info.stream, now_);
        if (stream.progress != measurement::complete)
            due_.add(info.stream, stream.progress == measurement::partial ? now_ : now_ + 1);
        if (wanted.held_through > 0) guarded_.add(info.stream, now_);
        if (stream.progress == measurement::complete) own_holds_.update(stream.found, wanted, now_);
    }
    auto action = action_for(wanted, rule, info);
    if (!action.deletes) action.occupied_at = occupied_at;
    if (action.trim || action.closes || action.deletes || action.occupied_at) return action;
    return std::nullopt;
}

/// Every gateway reports the holds, because a load balancer chooses which one an operator asks.
boost::asio::awaitable<void> keeper::refresh_holds() {
    const bool is_applied = registry_.configured()->is_applied;
    if (is_applied && (lookout_.is_leader() || !lookout_.has_rules())) {
        reported_holds_ = own_holds_.lasting(now_);
        co_return;
    }
    if (clock::now() < next_leader_report_) co_return;
    next_leader_report_ = clock::now() + leader_report_interval;
    const auto reports = co_await store_.leader_reports(call_deadline());
    reported_holds_.clear();
    for (const std::string& text : reports)
        std::ranges::move(parse_holds(text), std::back_inserter(reported_holds_));
}

void keeper::report() {
    const auto& rules = lookout_.rules();
    registry_.report({
        .stream_rules = rules.size(false),
        .prefix_rules = rules.size(true),
        .first_prefix_rules = rules.list(std::min(rules.size(true), labelled_rules_max)),
        .failures = failures_ + writer_.failures(),
        .delay_ms = std::max<std::int64_t>(0, now_ - due_.next_at()),
        .holds = reported_holds_,
    });
}

} // namespace streamld::retention
