#include "api/publish/stream_batches.hpp"

#include "base/job_log.hpp"
#include "base/nursery.hpp"
#include "base/time_slice.hpp"

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <utility>

namespace streamld::api {

namespace {

/// Keeps a bounded number of one request's batches in the store's queue.
class batch_window {
public:
    explicit batch_window(exchange& request)
        : request_(request), admission_(request), finished_(request.shard.turn) {
        admission_.accept();
    }

    boost::asio::awaitable<void> submit(std::span<stream_batch> batches, nursery& jobs) {
        time_slice slice;
        for (stream_batch& batch : batches) {
            if (slice.is_over()) co_await slice.yield();
            while (!has_room())
                co_await finished_.wait();
            batch.failure = outage_;
            if (batch.failure) continue;
            ++pending_;
            jobs.spawn("publish", append(batch));
        }
    }

private:
    // One full commit group can wait while the engine commits another.
    static constexpr std::size_t pending_max = 4096;

    /// Half of the queue stays free for other publishers, however many such requests there are.
    /// Like any publish, a request can always submit one batch.
    [[nodiscard]] bool has_room() const noexcept {
        const waiting_publishes& waiting = request_.shared.limits.waiting;
        // The engine's own queue does not grow with --max-waiting-publishes.
        const std::size_t share = std::min(waiting.most / 2, 2 * pending_max);
        return pending_ == 0 || (pending_ < std::min(pending_max, share) && waiting.now < share);
    }

    boost::asio::awaitable<void> append(stream_batch& batch) {
        try {
            auto publishing =
                admission_.publish(std::move(batch.publish), batch.lines, batch.verdict);
            batch.outcome = co_await std::move(publishing);
            give_up_at_ = request_.deadline();
        } catch (const problem& denial) {
            fail(batch, denial);
        } catch (const store::error& error) {
            fail(batch, problem(error));
        } catch (const std::exception&) {
            fail(
                batch,
                problem(
                    kind::internal, "an internal error occurred; the gateway's log has the details"
                )
            );
        }
        --pending_;
        finished_.notify();
    }

    /// Call this while the exception is being handled.
    void fail(stream_batch& batch, const problem& cause) {
        batch.failure = std::make_shared<problem>(cause);
        if (cause.which() == kind::internal && !std::exchange(has_logged_, true))
            log::failed_jobs_of("api")("publish", std::current_exception());
        // Otherwise each further window would wait for the store's time limit again.
        if (cause.which() == kind::store_unavailable &&
            std::chrono::steady_clock::now() >= give_up_at_)
            outage_ = batch.failure;
    }

    exchange& request_;
    write_admission admission_;
    wakeup finished_;
    std::size_t pending_ = 0;
    store::deadline_t give_up_at_ = request_.deadline();
    std::shared_ptr<const problem> outage_; // If set, the remaining batches fail with it.
    bool has_logged_ = false;
};

} // namespace

boost::asio::awaitable<void> store_batches(exchange& request, std::span<stream_batch> batches) {
    batch_window window(request);
    nursery jobs(request.shard.turn, log::failed_jobs_of("api"));
    std::exception_ptr fault;
    try {
        co_await window.submit(batches, jobs);
        co_await jobs.join();
        co_return;
    } catch (...) {
        fault = std::current_exception();
    }
    // The jobs refer to the window and the batches.
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    co_await jobs.join_though_cancelled();
    co_await boost::asio::this_coro::throw_if_cancelled(true);
    std::rethrow_exception(fault);
}

} // namespace streamld::api
