#include "api/services/store_sampler.hpp"

#include "base/moment.hpp"
#include "store/errors.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <exception>
#include <limits>
#include <numeric>
#include <utility>

namespace streamld::api {

namespace {

using sample_clock = store_sample::clock;

constexpr std::size_t sampled_rows_max = 100'000; // Of streams, and of consumers.
constexpr std::size_t sampled_streams_per_read = 2000;
constexpr std::chrono::seconds rate_window{10};
constexpr std::chrono::seconds sample_lifetime_min{1};
constexpr std::chrono::seconds sample_lifetime_max{30};
// A sample is reused for this many times as long as it took to read.
constexpr int sample_lifetime_factor = 10;
// A sample that expired longer ago than this says nothing about the current rates.
constexpr std::chrono::seconds sample_idle_max{30};
constexpr std::chrono::milliseconds sample_wait_step{20};

/// Returns the new interval, followed by as many earlier ones as fill the rate window.
std::vector<sample_clock::duration>
intervals_since(const store_sample& previous, sample_clock::time_point now) {
    std::vector<sample_clock::duration> intervals{now - previous.started_at};
    auto covered = intervals.front();
    for (const auto earlier : previous.intervals) {
        if (covered >= rate_window || intervals.size() == store_sample::intervals_max) break;
        intervals.push_back(earlier);
        covered += earlier;
    }
    return intervals;
}

/// Sets `row.added` by comparing the stream with its row in the previous sample.
void count_added(
    store_sample::stream_row& row, store::offset_t horizon, const store_sample& previous
) {
    const auto& known = previous.streams;
    const auto found =
        std::ranges::lower_bound(known, row.name, {}, &store_sample::stream_row::name);
    // The previous sample stopped before this name, so the stream may not be new.
    if (found == known.end() && !previous.has_all_streams) return;
    // A new stream starts at its horizon, which is not 0 if the name was used before.
    store::offset_t earlier_head = horizon;
    if (found != known.end() && found->name == row.name) {
        earlier_head = found->head;
        std::copy(found->added.begin(), found->added.end() - 1, row.added.begin() + 1);
    }
    // A restore can lower the head.
    row.added[0] = static_cast<std::uint32_t>(std::clamp<store::offset_t>(
        row.head - earlier_head, 0, std::numeric_limits<std::uint32_t>::max()
    ));
}

} // namespace

std::int64_t store_sample::recent_events(const stream_row& stream) const noexcept {
    return std::accumulate(
        stream.added.data(), stream.added.data() + intervals.size(), std::int64_t{0}
    );
}

std::chrono::milliseconds store_sample::window() const noexcept {
    const auto total = std::accumulate(intervals.begin(), intervals.end(), clock::duration{});
    return std::chrono::duration_cast<std::chrono::milliseconds>(total);
}

boost::asio::awaitable<store_sampler::sample_ptr>
store_sampler::sample(std::chrono::milliseconds timeout) {
    const auto executor = co_await boost::asio::this_coro::executor;
    boost::asio::steady_timer pause(executor);
    const auto deadline = sample_clock::now() + timeout;
    sample_ptr previous;
    // The request that is reading may run on another shard, so the others poll for its result.
    for (;;) {
        {
            const std::lock_guard lock{mutex_};
            if (latest_ && sample_clock::now() < latest_->expires_at) co_return latest_;
            if (!std::exchange(is_reading_, true)) {
                previous = latest_;
                break;
            }
        }
        pause.expires_after(sample_wait_step);
        boost::system::error_code cancelled;
        auto token = boost::asio::redirect_error(boost::asio::use_awaitable, cancelled);
        co_await pause.async_wait(token);
        if (cancelled || sample_clock::now() >= deadline)
            throw store::error(store::errc::busy, "the store was not sampled in time");
    }

    sample_ptr fresh;
    std::exception_ptr failure;
    try {
        fresh = co_await read(std::move(previous), timeout);
    } catch (...) {
        failure = std::current_exception();
    }
    const std::lock_guard lock{mutex_};
    is_reading_ = false;
    if (failure) std::rethrow_exception(failure);
    latest_ = fresh;
    co_return fresh;
}

boost::asio::awaitable<store_sampler::sample_ptr>
store_sampler::read(sample_ptr previous, std::chrono::milliseconds timeout) const {
    const auto sample = std::make_shared<store_sample>();
    sample->started_at = sample_clock::now();
    sample->started_at_ms = present_moment();
    if (previous && sample->started_at > previous->expires_at + sample_idle_max) previous.reset();
    if (previous) sample->intervals = intervals_since(*previous, sample->started_at);

    // One row more than the limit shows whether rows were left out.
    auto& streams = sample->streams;
    for (bool has_more = true; has_more && streams.size() <= sampled_rows_max;) {
        const std::size_t limit =
            std::min(sampled_streams_per_read, sampled_rows_max + 1 - streams.size());
        std::string after = streams.empty() ? std::string() : streams.back().name;
        const auto deadline = sample_clock::now() + timeout;
        auto page = co_await engine_.streams(std::string(), std::move(after), limit, deadline);
        has_more = page.size() == limit;
        for (store::stream_info& info : page) {
            auto& row = streams.emplace_back();
            row.name = std::move(info.stream);
            row.head = info.bounds.head;
            if (previous) count_added(row, info.bounds.horizon, *previous);
        }
    }
    sample->has_all_streams = streams.size() <= sampled_rows_max;
    if (!sample->has_all_streams) streams.pop_back();

    const auto deadline = sample_clock::now() + timeout;
    sample->consumers = co_await engine_.consumers_by_lag(sampled_rows_max + 1, deadline);
    sample->has_all_consumers = sample->consumers.size() <= sampled_rows_max;
    if (!sample->has_all_consumers) sample->consumers.pop_back();

    const auto now = sample_clock::now();
    const auto lifetime = sample_lifetime_factor * (now - sample->started_at);
    sample->expires_at =
        now +
        std::clamp<sample_clock::duration>(lifetime, sample_lifetime_min, sample_lifetime_max);
    co_return sample;
}

} // namespace streamld::api
