#include "retention/keeper.hpp"

#include "base/job_log.hpp"
#include "base/log.hpp"
#include "base/moment.hpp"
#include "retention/rule_metrics.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::size_t labelled_rules_max = 100;
constexpr int quiet_failures_max = 5; // The store tells of a short outage by itself.

agenda all_due_at(agenda old, std::int64_t now) {
    agenda anew;
    for (const auto& stream : old.take_due(never - 1, std::numeric_limits<std::size_t>::max()))
        anew.add(stream, now);
    return anew;
}

} // namespace

keeper::keeper(
    boost::asio::io_context& loop,
    store::engine& engine,
    fanout& readers,
    rule_registry& registry,
    const lease_registry& leases,
    std::size_t calls_max
)
    : periodic_task(
          loop,
          {"retention", "cannot apply the retention rules, will retry", round_time},
          [this] { return run_round(); }
      ),
      engine_(engine), readers_(readers), registry_(registry), leases_(leases),
      calls_max_(calls_max), lookout_(engine, registry, due_), turn_(loop),
      workers_(turn_, log::failed_jobs_of("retention")) {}

std::string keeper::metrics(const metrics_filter& is_visible) const {
    // No name contains this byte, so only a grant of the whole prefix covers the result.
    return rule_metrics(registry_, [&](std::string_view prefix) {
        return is_visible(std::string(prefix) + '\xff');
    });
}

boost::asio::awaitable<void> keeper::run_round() {
    try {
        if (registry_.configured()->is_applied) co_await make_round();
        failed_rounds_ = 0;
    } catch (const store::error& fault) {
        count_failure(fault, ++failed_rounds_);
    } catch (const std::exception&) {
        ++failures_;
        report();
        throw;
    }
    report();
}

boost::asio::awaitable<void> keeper::make_round() {
    const auto before = std::exchange(now_, present_moment());
    if (now_ < before) {
        // The clock was set back: pauses would last so much longer, and what was old may be young.
        notes_.clear();
        due_ = all_due_at(std::move(due_), now_);
    }
    co_await lookout_.catch_up(now_);
    // By turns, so that a new rule for many streams does not hold up the others.
    while (has_work()) {
        auto due = co_await lookout_.next_due();
        co_await visit_all(std::move(due));
        if (is_stopped()) co_return;
        auto scanned = co_await lookout_.next_scanned();
        co_await visit_all(std::move(scanned));
        if (is_overdue()) co_return;
    }
    if (is_stopped() || !lookout_.has_rules()) co_return;
    auto patrolled = co_await lookout_.next_patrolled();
    // Those with events were told of.
    std::erase_if(patrolled, [](const auto& each) { return each.last_event_at.has_value(); });
    co_await visit_all(std::move(patrolled));
}

bool keeper::has_work() const noexcept {
    return !is_stopped() && (due_.next_at() <= now_ || lookout_.is_scanning());
}

void keeper::count_failure(const store::error& fault, int in_a_row) {
    ++failures_;
    const bool has_rules = lookout_.has_rules() || !registry_.configured()->rules.empty();
    if (has_rules && in_a_row > quiet_failures_max)
        warning_.happened(
            "retention", "cannot apply a retention rule, will retry: " + fault.detail()
        );
}

void keeper::report() {
    const auto& rules = lookout_.rules();
    registry_.report({
        .stream_rules = rules.size(false),
        .prefix_rules = rules.size(true),
        .first_prefix_rules = rules.list(std::min(rules.size(true), labelled_rules_max)),
        .failures = failures_,
        .delay_ms = std::max<std::int64_t>(0, now_ - due_.next_at()),
    });
}

} // namespace streamld::retention
