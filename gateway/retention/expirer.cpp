#include "retention/expirer.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"
#include "retention/lookout.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <iterator>

namespace streamld::retention {

namespace {

constexpr std::chrono::milliseconds expiry_poll_interval{1000};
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
    is_finishing_ = true;
    timer_.cancel();
    return job_.join();
}

void expirer::wake() {
    has_work_ = true;
    timer_.cancel();
}

boost::asio::awaitable<void> expirer::run() {
    for (bool is_last = false; !is_last;) {
        timer_.expires_after(std::min(expiry_poll_interval, leases_.renewal_interval() / 4));
        if (!has_work_ && !is_finishing_) co_await timer_.async_wait(nothrow);
        is_last = is_finishing_;
        has_work_ = false;
        try {
            co_await run_round();
            failures_ = 0;
        } catch (const std::exception& error) {
            record_failure(error.what());
        }
    }
}

boost::asio::awaitable<void> expirer::run_round() {
    // A release is not retried after a failure, because the lease then expires by itself.
    auto released = leases_.take_released();
    if (is_finishing_ && released.empty()) co_return;
    co_await renew(std::move(released));

    if (const auto start = clock::now(); start - renewed_at_ >= leases_.renewal_interval()) {
        auto held = leases_.held();
        const bool has_leases = !held.empty();
        co_await renew(std::move(held));
        if (has_leases && clock::now() - renewed_at_ >= leases_.key_ttl()) leases_.record_lapse();
        renewed_at_ = start;
    }

    if (!rules_.configured()->is_applied) co_return;
    const auto outcome = co_await engine_.expire_due(expiry_batch_size, call_deadline());
    rules_.expired_keys += outcome.expired_keys;
    rules_.abandoned_streams += outcome.closed_streams;
    has_work_ |= outcome.processed == expiry_batch_size;
}

boost::asio::awaitable<void> expirer::renew(std::vector<store::lease_request> requests) {
    while (!requests.empty()) {
        const auto first =
            requests.end() -
            static_cast<std::ptrdiff_t>(std::min(requests.size(), expiry_batch_size));
        std::vector batch(std::make_move_iterator(first), std::make_move_iterator(requests.end()));
        requests.erase(first, requests.end());
        co_await engine_.renew_leases(std::move(batch), call_deadline());
    }
}

void expirer::record_failure(const char* reason) {
    if (++failures_ > unlogged_expiry_failures)
        warning_.happened(
            "expiry", std::string("cannot renew leases or expire keys, will retry: ") + reason
        );
}

} // namespace streamld::retention
