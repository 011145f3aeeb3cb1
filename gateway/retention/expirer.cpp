#include "retention/expirer.hpp"

#include "base/moment.hpp"
#include "retention/lookout.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::chrono::milliseconds expiry_poll_interval{1000};
constexpr std::chrono::seconds final_expiry_time{3};
constexpr std::size_t expiry_batch_size = 1000;
constexpr int unlogged_expiry_failures = 5;

} // namespace

expirer::expirer(
    boost::asio::io_context& loop,
    store::retention_store& engine,
    lease_registry& leases,
    rule_registry& rules,
    std::chrono::milliseconds abandon_timeout
)
    : periodic_task(
          loop,
          {"expiry",
           "cannot renew leases or expire keys, will retry",
           std::min(expiry_poll_interval, abandon_timeout / 12),
           unlogged_expiry_failures},
          [this] { return run_round(); }
      ),
      engine_(engine), leases_(leases), rules_(rules) {
    rules.outages.configure(abandon_timeout);
    leases.configure(abandon_timeout, [this, &loop] {
        boost::asio::post(loop, [this] { request_round(); });
    });
}

boost::asio::awaitable<void> expirer::join() {
    const auto deadline = clock::now() + final_expiry_time;
    co_await periodic_task::join();
    try {
        while (has_work_ && clock::now() < deadline)
            co_await run_round();
    } catch (const store::error&) {
        // The keys then expire with their leases.
    }
}

void expirer::request_round() {
    has_work_ = true;
    wake();
}

boost::asio::awaitable<void> expirer::run_round() {
    has_work_ = false;
    rules_.outages.begin_round(present_moment());
    // A round with nothing to do only reads, which does not show that a failure has ended.
    if (std::exchange(has_failed_, true)) {
        std::vector<store::lease_request> none;
        co_await engine_.renew_leases(std::move(none), call_deadline());
    }
    // If a renewal fails, expiring would delete the keys of connected writers.
    co_await update_leases();
    bool is_writable = true;
    if (rules_.configured()->is_applied) is_writable = co_await expire();
    has_failed_ = false;
    if (is_writable) rules_.outages.end_round(present_moment());
}

boost::asio::awaitable<void> expirer::update_leases() {
    co_await save_updates();
    if (clock::now() - renewed_at_ >= leases_.renewal_interval()) {
        updates_ = leases_.held();
        if (!updates_.empty()) lapses_at_ = std::min(lapses_at_, renewed_at_ + leases_.key_ttl());
        renewed_at_ = clock::now();
        co_await save_updates();
    }
    if (clock::now() >= std::exchange(lapses_at_, clock::time_point::max())) leases_.record_lapse();
    updates_ = leases_.take_released();
    co_await save_updates();
}

boost::asio::awaitable<void> expirer::save_updates() {
    while (!updates_.empty()) {
        const auto count =
            static_cast<std::ptrdiff_t>(std::min(updates_.size(), expiry_batch_size));
        std::vector batch(updates_.end() - count, updates_.end());
        co_await engine_.renew_leases(std::move(batch), call_deadline());
        updates_.erase(updates_.end() - count, updates_.end());
    }
}

/// Returns false if the database is read-only.
boost::asio::awaitable<bool> expirer::expire() {
    store::expiry_request request{.limit = expiry_batch_size};
    const std::int64_t now = present_moment();
    if (const grace_period grace = rules_.outages.grace_at(now); now < grace.end)
        request.since_outage = std::chrono::milliseconds(now - grace.begin);
    const auto outcome = co_await engine_.expire_due(request, call_deadline());
    rules_.expired_keys += outcome.expired_keys;
    rules_.abandoned_streams += outcome.closed_streams;
    if (outcome.has_more) request_round();
    co_return !outcome.is_read_only;
}

} // namespace streamld::retention
