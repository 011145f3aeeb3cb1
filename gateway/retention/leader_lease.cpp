#include "retention/leader_lease.hpp"

#include "retention/rule.hpp"
#include "store/errors.hpp"

#include <algorithm>
#include <functional>
#include <random>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::chrono::seconds leadership_duration{5};
constexpr std::chrono::milliseconds leadership_renewal{1500};
constexpr std::chrono::seconds claim_timeout{1};
constexpr std::chrono::seconds failure_series_gap{10}; // Longer than any pause between retries.
constexpr std::chrono::seconds tolerated_failure_min{3};
constexpr std::chrono::seconds tolerated_failure_max{300};
constexpr std::chrono::hours tolerance_lifetime{1}; // Several other leaders can fail in this time.

/// A hash of the rules that does not depend on their order.
std::string group_of(const settings& configured) {
    std::size_t sum = 0;
    for (const store::retention_rule& rule : configured.rules) {
        std::string text = rule.scope.is_prefix ? "prefix " : "stream ";
        for (const rule_limit& limit : rule_limits)
            text += std::to_string((rule.*limit.value).value_or(-1)) + ' ';
        for (const rule_flag& flag : rule_flags)
            text += rule.*flag.value ? '1' : '0';
        sum += std::hash<std::string>()(text + rule.scope.name);
    }
    return std::to_string(sum);
}

} // namespace

leader_lease::leader_lease(store::retention_store& store) : store_(store) {
    claim_.owner = std::to_string(std::random_device()());
}

boost::asio::awaitable<bool> leader_lease::claim(const settings& configured, std::string report) {
    const auto group = group_of(configured);
    if (group != claim_.group) co_await release();
    claim_.group = group;
    claim_.report = std::move(report);
    const auto now = std::chrono::steady_clock::now();
    if (is_held_ && now < renew_at_) co_return true;
    renew_at_ = now + leadership_renewal;
    if (now >= reset_tolerance_at_) tolerated_failure_ = tolerated_failure_min;
    const bool is_failing = is_held_ && now < last_failure_ + failure_series_gap &&
                            last_failure_ - first_failure_ >= tolerated_failure_;
    claim_.duration = is_failing ? std::chrono::seconds(0) : leadership_duration;
    try {
        is_held_ = co_await store_.claim_leadership(claim_, now + claim_timeout);
    } catch (const store::error&) {
        // Two leaders are better than none. The keeper's next call reports an outage.
        is_held_ = true;
    }
    if (is_failing && !is_held_) {
        tolerated_failure_ = std::min(2 * tolerated_failure_, tolerated_failure_max);
        reset_tolerance_at_ = now + tolerance_lifetime;
        last_failure_ = {};
    }
    co_return is_held_;
}

void leader_lease::note_failure() noexcept {
    const auto now = std::chrono::steady_clock::now();
    if (now >= last_failure_ + failure_series_gap) first_failure_ = now;
    last_failure_ = now;
}

boost::asio::awaitable<void> leader_lease::release() {
    if (!std::exchange(is_held_, false)) co_return;
    const store::leader_claim expired{claim_.group, claim_.owner};
    try {
        co_await store_.claim_leadership(expired, std::chrono::steady_clock::now() + claim_timeout);
    } catch (const store::error&) {
        // The lease expires by itself.
    }
}

} // namespace streamld::retention
