#include "hub/shared_reads.hpp"

#include "base/job_log.hpp"
#include "hub/event_filter.hpp"
#include "hub/shared_reading.hpp"

#include <boost/scope_exit.hpp>

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

namespace streamld {

namespace {

constexpr std::size_t reads_before_batching = 4;
constexpr std::size_t batch_pages_max = 256;
constexpr std::size_t batch_full_pages_max = 8; // Limits the bytes of a batch.

} // namespace

struct shared_reads::page_batch {
    std::vector<page_request> requests;
    std::vector<page_ptr> pages;         // For the first requests, up to the size limit of a read.
    shared_reading<std::size_t> reading; // Yields the number of pages.
};

shared_reads::shared_reads(
    store::engine& log, turn& owner, probes& counters, const hub_limits& limits
)
    : engine_(log), turn_(owner), probes_(counters), limits_(limits), latest_(log),
      jobs_(owner, log::failed_jobs_of("hub")) {}

boost::asio::awaitable<store::position>
shared_reads::locate(std::string stream, store::start_point start, std::string key) {
    const slot mine = co_await take_slot();
    store::position place =
        co_await engine_.locate(std::move(stream), std::move(start), std::move(key), deadline());
    co_return place;
}

boost::asio::awaitable<table_start>
shared_reads::start_of_table(std::string stream, std::string key) {
    if (key.empty()) {
        const store::stream_bounds found = co_await bounds(std::move(stream));
        co_return table_start{found, found.floor(), found.head};
    }
    const slot mine = co_await take_slot();
    co_return co_await locate_table(engine_, std::move(stream), std::move(key), deadline());
}

boost::asio::awaitable<store::stream_bounds> shared_reads::bounds(std::string stream) {
    bounds_queue& queue = bounds_queues_[stream];
    if (!queue.next) queue.next = std::make_shared<bounds_reading>();
    const std::shared_ptr<bounds_reading> mine = queue.next;
    if (!queue.is_served) {
        queue.is_served = true;
        jobs_.spawn("bounds", serve_bounds(std::move(stream)));
    }
    store::stream_bounds found = co_await mine->result(turn_);
    co_return found;
}

/// Reads again for as long as callers have joined the next reading.
boost::asio::awaitable<void> shared_reads::serve_bounds(std::string stream) {
    for (;;) {
        // Taken before it begins, so that those who ask from now on join another.
        const std::shared_ptr<bounds_reading> begun =
            std::exchange(bounds_queues_[stream].next, nullptr);
        if (!begun) break;
        co_await begun->serve(read_bounds(stream));
    }
    bounds_queues_.erase(stream);
}

boost::asio::awaitable<store::stream_bounds> shared_reads::read_bounds(std::string stream) {
    const slot mine = co_await take_slot();
    const std::optional<store::stream_info> info = co_await engine_.info(stream, deadline());
    if (info) co_return info->bounds;
    // It may have been deleted, and then it has a head.
    const store::start_point live;
    const std::string any_key;
    const store::position place = co_await engine_.locate(stream, live, any_key, deadline());
    co_return place.info.bounds;
}

boost::asio::awaitable<page_ptr> shared_reads::page(page_request wanted) {
    const auto [at, is_new] = page_readings_.try_emplace(wanted);
    if (is_new) at->second = std::make_shared<page_reading>();
    // Held from here on: a reading that is answered at once leaves the map inside spawn().
    const std::shared_ptr<page_reading> mine = at->second;
    if (is_new) jobs_.spawn("catch-up", serve_page(std::move(wanted), mine));
    page_ptr found = co_await mine->result(turn_);
    co_return found;
}

boost::asio::awaitable<void>
shared_reads::serve_page(page_request wanted, std::shared_ptr<page_reading> begun) {
    co_await begun->serve(fresh_page(wanted));
    const auto at = page_readings_.find(wanted);
    if (at != page_readings_.end() && at->second == begun) page_readings_.erase(at);
}

boost::asio::awaitable<page_ptr> shared_reads::fresh_page(page_request wanted) {
    return fresh_page(std::move(wanted), {limits_.page_events_max, limits_.page_bytes_max});
}

boost::asio::awaitable<page_ptr> shared_reads::fresh_page(page_request wanted, read_size size) {
    const slot mine = co_await take_slot();
    store::read_request request = request_for(wanted);
    request.events_max = size.events_max;
    request.bytes_max = size.bytes_max;
    const store::event_page read =
        co_await start_read(std::move(request), wanted.mode, wanted.format.view.get());
    co_return encode(wanted, read);
}

boost::asio::awaitable<page_ptr> shared_reads::batched_page(page_request wanted) {
    const bool is_busy =
        is_serving_batches_ || under_way_ >= std::min(reads_before_batching, limits_.reads_max);
    if (is_busy) return join_batch(std::move(wanted));
    return fresh_page(std::move(wanted));
}

boost::asio::awaitable<page_ptr> shared_reads::join_batch(page_request wanted) {
    if (batches_.empty() || batches_.back()->requests.size() == batch_pages_max)
        batches_.push_back(std::make_shared<page_batch>());
    const std::shared_ptr<page_batch> batch = batches_.back();
    const std::size_t index = batch->requests.size();
    batch->requests.push_back(wanted);
    if (!std::exchange(is_serving_batches_, true)) jobs_.spawn("batch", serve_batches());
    const std::size_t pages = co_await batch->reading.result(turn_);
    if (index < pages) co_return std::move(batch->pages[index]);
    page_ptr page = co_await fresh_page(std::move(wanted));
    co_return page;
}

boost::asio::awaitable<void> shared_reads::serve_batches() {
    while (!batches_.empty()) {
        const std::shared_ptr<page_batch> batch = std::move(batches_.front());
        batches_.pop_front();
        co_await batch->reading.serve(read_batch(*batch));
    }
    is_serving_batches_ = false;
}

boost::asio::awaitable<std::size_t> shared_reads::read_batch(page_batch& batch) {
    const slot mine = co_await take_slot();
    std::vector<store::read_request> requests;
    for (const page_request& wanted : batch.requests)
        requests.push_back(request_for(wanted));
    const std::size_t bytes_max = limits_.page_bytes_max * batch_full_pages_max;
    try {
        const auto pages = co_await engine_.read_many(std::move(requests), bytes_max, deadline());
        for (std::size_t i = 0; i < pages.size(); ++i)
            batch.pages.push_back(encode(batch.requests[i], pages[i]));
    } catch (const store::error& fault) {
        // Any other error may concern a single stream, so each stream is then read separately.
        if (fault.which() == store::errc::unavailable || fault.which() == store::errc::busy) throw;
    }
    co_return batch.pages.size();
}

store::read_request shared_reads::request_for(const page_request& wanted) const {
    store::read_request request;
    request.stream = wanted.stream;
    request.after = wanted.after;
    request.through = wanted.through;
    request.key = wanted.key;
    request.includes_kept = wanted.includes_kept;
    request.events_max = limits_.page_events_max;
    request.bytes_max = limits_.page_bytes_max;
    return request;
}

page_ptr shared_reads::encode(const page_request& wanted, const store::event_page& read) const {
    auto page = std::make_shared<frame_page>();
    page->bounds = read.bounds;
    page->scanned = read.scanned;
    page->events_read = read.events.size();
    if (!read.events.empty()) {
        block_builder builder{wanted.stream, read.bounds.epoch, wanted.format};
        const bool is_table = wanted.mode == read_mode::table;
        if (is_table) builder.set_latest_through(wanted.through);
        const view_options* const view = wanted.format.view.get();
        row_numbers rows(limits_.row_bytes_max);
        filter_batch batch({rows, wanted.stream, is_table}, read.events);
        event_filter filter;
        for (std::size_t i = 0; i < read.events.size(); ++i) {
            if (view == nullptr)
                builder.add(read.events[i]);
            else if (const auto visible = filter.apply(*view, batch, i))
                builder.add(*visible);
        }
        if (builder.size() > 0) page->block = builder.finish({});
    }
    return page;
}

boost::asio::awaitable<store::event_page>
shared_reads::start_read(store::read_request request, read_mode mode, const view_options* view) {
    if (mode == read_mode::all) return engine_.read(std::move(request), deadline());
    auto keys = view == nullptr ? std::vector<std::string>() : view->keys;
    return latest_.read(
        std::move(request), deadline(), mode == read_mode::conflated, std::move(keys)
    );
}

boost::asio::awaitable<store::event_page>
shared_reads::events(store::read_request request, read_mode mode, const view_options* view) {
    const slot mine = co_await take_slot();
    store::event_page page = co_await start_read(std::move(request), mode, view);
    co_return page;
}

boost::asio::awaitable<shared_reads::slot> shared_reads::take_slot() {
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

void shared_reads::leave_slot() noexcept {
    --under_way_;
    if (waiting_for_slot_.empty()) return;
    waiting_for_slot_.front()->notify();
    waiting_for_slot_.pop_front();
}

store::deadline_t shared_reads::deadline() const {
    return std::chrono::steady_clock::now() + limits_.read_timeout;
}

boost::asio::awaitable<void> shared_reads::close() {
    co_await jobs_.join();
}

} // namespace streamld
