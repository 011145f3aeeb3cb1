#include "hub/reads/read_queue.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"
#include "store/backend/store_health.hpp"

#include <boost/asio/steady_timer.hpp>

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
    pending_read(store::read_request wanted, store::deadline_t until, turn& owner)
        : request(std::move(wanted)), deadline(until), done(owner) {}

    store::read_request request;
    store::deadline_t deadline;
    std::optional<store::event_page> page;
    std::exception_ptr fault;
    wakeup done;
};

struct read_queue::slot_waiter {
    boost::asio::steady_timer timer;
    slot granted = {};
};

read_queue::read_queue(
    store::log_reader& log, turn& owner, probes& counters, const hub_limits& limits
)
    : engine_(log), live_engine_(log.with_priority(store::read_priority::live)), turn_(owner),
      probes_(counters), limits_(limits), jobs_(owner, log::failed_jobs_of("hub")) {}

boost::asio::awaitable<store::event_page>
read_queue::read(store::read_request request, read_lane lane) {
    lane_state& state = state_of(lane);
    if (!state.is_served && slots_in_use_ < std::min(reads_before_batching, limits_.reads_max)) {
        // On Postgres, a batch of one short page is cheaper than read(), which is planned each
        // time.
        const slot taken = occupy_slot();
        std::vector<store::read_request> one(1, request);
        auto pages =
            co_await engine_of(lane).read_many(std::move(one), request.bytes_max, deadline());
        co_return std::move(pages.at(0));
    }
    const auto mine = std::make_shared<pending_read>(std::move(request), deadline(), turn_);
    state.waiting.push_back(mine);
    if (!std::exchange(state.is_served, true)) jobs_.spawn("batch", serve(lane));
    co_await mine->done.wait();
    if (mine->fault) std::rethrow_exception(mine->fault);
    if (mine->page) co_return std::move(*mine->page);
    co_return co_await read_page(std::move(mine->request), lane, mine->deadline);
}

boost::asio::awaitable<store::event_page>
read_queue::read_page(store::read_request request, read_lane lane, store::deadline_t until) {
    const slot taken = co_await take_slot(until);
    co_return co_await engine_of(lane).read(std::move(request), until);
}

store::log_reader& read_queue::engine_of(read_lane lane) const noexcept {
    return lane == read_lane::live ? live_engine_ : engine_;
}

boost::asio::awaitable<store::stream_bounds> read_queue::bounds(std::string stream) {
    store::read_request request{.stream = std::move(stream), .events_max = 0};
    store::event_page page = co_await read(std::move(request), read_lane::bounds);
    co_return std::move(page.bounds);
}

boost::asio::awaitable<void> read_queue::serve(read_lane lane) {
    lane_state& state = state_of(lane);
    while (!state.waiting.empty()) {
        try {
            // The one batch of live events may exceed the limit, so that it never waits for
            // clients.
            slot taken = lane == read_lane::live ? occupy_slot() : slot();
            if (!taken) taken = co_await take_slot(state.waiting.front()->deadline);
            co_await read_batch(lane);
        } catch (const store::error&) {
            fail_late(state, std::current_exception());
        }
    }
    state.is_served = false;
}

/// The batch has the deadline of its oldest read. The others keep their places if that passes.
boost::asio::awaitable<void> read_queue::read_batch(read_lane lane) {
    lane_state& state = state_of(lane);
    const store::deadline_t until = state.waiting.front()->deadline;
    std::size_t count = std::min(state.waiting.size(), batch_pages_max);
    std::vector<store::event_page> pages;
    std::exception_ptr fault;
    try {
        std::vector<store::read_request> requests;
        requests.reserve(count);
        for (std::size_t i = 0; i < count; ++i)
            requests.push_back(state.waiting[i]->request);
        const std::size_t bytes_max = limits_.page_bytes_max * batch_full_pages_max;
        pages = co_await engine_of(lane).read_many(std::move(requests), bytes_max, until);
    } catch (const store::error& error) {
        if (std::chrono::steady_clock::now() >= latest_start(until)) throw;
        // Any other error may concern a single stream, so each stream is then read separately.
        if (error.which() == store::errc::unavailable || error.which() == store::errc::busy)
            fault = std::current_exception();
    } catch (...) {
        fault = std::current_exception();
    }
    // After short pages, the requests that did not fit stay for the next batch. Full pages are
    // faster on parallel connections, unless live events would have to wait for those.
    const bool must_not_wait = lane == read_lane::live && !slot_waiters_.empty();
    if (pages.size() > (must_not_wait ? 0 : 2 * batch_full_pages_max)) count = pages.size();
    for (std::size_t i = 0; i < count; ++i) {
        pending_read& next = *state.waiting.front();
        if (i < pages.size()) next.page = std::move(pages[i]);
        next.fault = fault;
        next.done.notify();
        state.waiting.pop_front();
    }
}

void read_queue::fail_late(lane_state& lane, const std::exception_ptr& fault) {
    const auto now = std::chrono::steady_clock::now();
    while (!lane.waiting.empty() && now >= latest_start(lane.waiting.front()->deadline)) {
        lane.waiting.front()->fault = fault;
        lane.waiting.front()->done.notify();
        lane.waiting.pop_front();
    }
}

/// A read that starts later would probably time out, and still burden the store.
store::deadline_t read_queue::latest_start(store::deadline_t until) const noexcept {
    return until - limits_.read_timeout / 10;
}

boost::asio::awaitable<read_queue::slot> read_queue::take_slot(store::deadline_t until) {
    slot taken = slots_in_use_ < limits_.reads_max ? occupy_slot() : slot();
    if (!taken) taken = co_await wait_for_slot(latest_start(until));
    taken.deadline = until;
    co_return taken;
}

boost::asio::awaitable<read_queue::slot> read_queue::wait_for_slot(store::deadline_t until) {
    slot_waiter waiter{boost::asio::steady_timer(turn_.loop(), until)};
    const auto place = slot_waiters_.insert(slot_waiters_.end(), &waiter);
    const auto outcome = co_await waiter.timer.async_wait(nothrow);
    if (waiter.granted) co_return std::move(waiter.granted);
    slot_waiters_.erase(place);
    if (const auto cancelled = std::get<0>(outcome)) throw boost::system::system_error(cancelled);
    const store::error failure(store::errc::busy, "too many reads are waiting for the store");
    if (limits_.incidents != nullptr)
        limits_.incidents->note_failure({store::work_kind::read}, failure);
    throw store::error(failure);
}

hub_limits read_queue::limits_for(const slot& taken) const {
    hub_limits remaining = limits_;
    remaining.read_timeout = std::chrono::ceil<std::chrono::milliseconds>(
        taken.deadline - std::chrono::steady_clock::now()
    );
    return remaining;
}

read_queue::slot read_queue::occupy_slot() noexcept {
    ++slots_in_use_;
    probes_.store_read();
    return {{&engine_, {this}}};
}

void read_queue::release_slot() noexcept {
    if (--slots_in_use_ >= limits_.reads_max || slot_waiters_.empty()) return;
    slot_waiters_.front()->granted = occupy_slot();
    slot_waiters_.front()->timer.cancel();
    slot_waiters_.pop_front();
}

boost::asio::awaitable<void> read_queue::close() {
    is_closing_ = true;
    return jobs_.join();
}

} // namespace streamld
