#include "retention/expirer.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"
#include "retention/lookout.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::chrono::milliseconds expiry_poll_interval{1000};
constexpr std::chrono::seconds final_expiry_time{3};
constexpr std::size_t expiry_batch_size = 1000;
constexpr int unlogged_expiry_failures = 5; // The store reports a short outage itself.

} // namespace

expirer::expirer(
    boost::asio::io_context& loop,
    store::engine& engine,
    lease_registry& leases,
    rule_registry& rules,
    std::chrono::milliseconds abandon_timeout
)
    : engine_(engine), leases_(leases), rules_(rules), timer_(loop), turn_(loop),
      job_(turn_, log::failed_jobs_of("expiry")) {
    leases.configure(abandon_timeout, [this, &loop] {
        boost::asio::post(loop, [this] { wake(); });
    });
}

void expirer::start() {
    job_.spawn("rounds", run());
}

boost::asio::awaitable<void> expirer::finish() {
    finish_by_ = clock::now() + final_expiry_time;
    timer_.cancel();
    return job_.join();
}

void expirer::wake() {
    has_work_ = true;
    timer_.cancel();
}

boost::asio::awaitable<void> expirer::run() {
    while (!finish_by_ || (has_work_ && clock::now() < *finish_by_)) {
        if (!has_work_) {
            timer_.expires_after(std::min(expiry_poll_interval, leases_.renewal_interval() / 4));
            co_await timer_.async_wait(nothrow);
            if (finish_by_ && !has_work_) break;
        }
        has_work_ = false;
        try {
            // If a renewal fails, expiring would delete the keys of connected writers.
            co_await update_leases();
            if (rules_.configured()->is_applied) co_await expire();
            failures_ = 0;
        } catch (const std::exception& error) {
            record_failure(error.what());
        }
    }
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

boost::asio::awaitable<void> expirer::expire() {
    const auto outcome = co_await engine_.expire_due(expiry_batch_size, call_deadline());
    rules_.expired_keys += outcome.expired_keys;
    rules_.abandoned_streams += outcome.closed_streams;
    has_work_ |= outcome.processed == expiry_batch_size;
}

void expirer::record_failure(const char* reason) {
    if (++failures_ > unlogged_expiry_failures)
        warning_.happened(
            "expiry", std::string("cannot renew leases or expire keys, will retry: ") + reason
        );
}

} // namespace streamld::retention
