#include "hub/reads/read_queue.hpp"

#include "base/job_log.hpp"

#include <boost/scope_exit.hpp>

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t reads_before_batching = 4;
constexpr std::size_t batch_pages_max = 256;
constexpr std::size_t batch_full_pages_max = 8; // Limits the bytes of a batch.

} // namespace

/// If it is done with neither a page nor a fault, its caller reads the page alone.
struct read_queue::pending_read {
    pending_read(store::read_request wanted, turn& owner)
        : request(std::move(wanted)), done(owner) {}

    store::read_request request;
    std::optional<store::event_page> page;
    std::exception_ptr fault;
    wakeup done;
};

read_queue::read_queue(store::engine& log, turn& owner, probes& counters, const hub_limits& limits)
    : engine_(log), turn_(owner), probes_(counters), limits_(limits),
      jobs_(owner, log::failed_jobs_of("hub")) {}

boost::asio::awaitable<store::event_page>
read_queue::read(store::read_request request, read_lane lane) {
    lane_state& state = lanes_.at(static_cast<std::size_t>(lane));
    if (!state.is_served && under_way_ < std::min(reads_before_batching, limits_.reads_max)) {
        // On Postgres, a batch of one short page is cheaper than read(), which is planned each
        // time.
        const slot mine = co_await take_slot();
        std::vector<store::read_request> one(1, request);
        auto pages = co_await engine_.read_many(std::move(one), request.bytes_max, deadline());
        co_return std::move(pages.at(0));
    }
    const auto mine = std::make_shared<pending_read>(std::move(request), turn_);
    state.waiting.push_back(mine);
    if (!std::exchange(state.is_served, true)) jobs_.spawn("batch", serve(state));
    co_await mine->done.wait();
    if (mine->fault) std::rethrow_exception(mine->fault);
    if (mine->page) co_return std::move(*mine->page);
    co_return co_await read_alone(std::move(mine->request));
}

boost::asio::awaitable<store::event_page> read_queue::read_alone(store::read_request request) {
    const slot mine = co_await take_slot();
    co_return co_await engine_.read(std::move(request), deadline());
}

boost::asio::awaitable<store::stream_bounds> read_queue::bounds(std::string stream) {
    store::read_request request{.stream = std::move(stream), .events_max = 0};
    store::event_page page = co_await read(std::move(request), read_lane::bounds);
    co_return std::move(page.bounds);
}

boost::asio::awaitable<void> read_queue::serve(lane_state& lane) {
    while (!lane.waiting.empty())
        co_await read_batch(lane);
    lane.is_served = false;
}

boost::asio::awaitable<void> read_queue::read_batch(lane_state& lane) {
    const slot mine = co_await take_slot();
    std::size_t count = std::min(lane.waiting.size(), batch_pages_max);
    std::vector<store::event_page> pages;
    std::exception_ptr fault;
    try {
        std::vector<store::read_request> requests;
        requests.reserve(count);
        for (std::size_t i = 0; i < count; ++i)
            requests.push_back(lane.waiting[i]->request);
        const std::size_t bytes_max = limits_.page_bytes_max * batch_full_pages_max;
        pages = co_await engine_.read_many(std::move(requests), bytes_max, deadline());
    } catch (const store::error& error) {
        // Any other error may concern a single stream, so each stream is then read separately.
        if (error.which() == store::errc::unavailable || error.which() == store::errc::busy)
            fault = std::current_exception();
    } catch (...) {
        fault = std::current_exception();
    }
    // After short pages, the requests that did not fit stay for the next batch. Full pages are
    // faster on parallel connections.
    if (pages.size() > 2 * batch_full_pages_max) count = pages.size();
    for (std::size_t i = 0; i < count; ++i) {
        pending_read& next = *lane.waiting.front();
        if (i < pages.size()) next.page = std::move(pages[i]);
        next.fault = fault;
        next.done.notify();
        lane.waiting.pop_front();
    }
}

boost::asio::awaitable<read_queue::slot> read_queue::take_slot() {
    while (under_way_ >= limits_.reads_max) {
        wakeup free{turn_};
        waiting_for_slot_.push_back(&free);
        BOOST_SCOPE_EXIT_ALL(this, &free) {
            std::erase(waiting_for_slot_, &free);
        };
        co_await free.wait();
    }
    ++under_way_;
    probes_.store_read();
    co_return slot{this};
}

void read_queue::leave_slot() noexcept {
    --under_way_;
    if (waiting_for_slot_.empty()) return;
    waiting_for_slot_.front()->notify();
    waiting_for_slot_.pop_front();
}

store::deadline_t read_queue::deadline() const {
    return std::chrono::steady_clock::now() + limits_.read_timeout;
}

} // namespace streamld
