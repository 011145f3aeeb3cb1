#include "hub/reads/shared_reads.hpp"

#include "base/job_log.hpp"
#include "hub/event_filter.hpp"
#include "hub/shared_reading.hpp"

#include <utility>
#include <vector>

namespace streamld {

shared_reads::shared_reads(
    store::engine& log, turn& owner, probes& counters, const hub_limits& limits
)
    : engine_(log), turn_(owner), limits_(limits), queue_(log, owner, counters, limits),
      latest_(log, queue_, limits), jobs_(owner, log::failed_jobs_of("hub")) {}

boost::asio::awaitable<table_start>
shared_reads::start_of_table(std::string stream, std::string key) {
    if (key.empty()) {
        const store::stream_bounds found = co_await bounds(std::move(stream));
        co_return table_start{found, found.floor(), found.head};
    }
    const slot mine = co_await take_slot();
    co_return co_await locate_table(engine_, std::move(stream), std::move(key), queue_.deadline());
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
        co_await begun->serve(queue_.bounds(stream));
    }
    bounds_queues_.erase(stream);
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
    store::read_request request = request_for(wanted);
    request.events_max = size.events_max;
    request.bytes_max = size.bytes_max;
    const store::event_page read =
        co_await events(std::move(request), wanted.mode, wanted.format.view.get());
    co_return encode(wanted, read);
}

boost::asio::awaitable<page_ptr> shared_reads::batched_page(page_request wanted) {
    store::read_request request = request_for(wanted);
    const store::event_page read = co_await queue_.read(std::move(request), read_lane::live);
    co_return encode(wanted, read);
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
shared_reads::events(store::read_request request, read_mode mode, const view_options* view) {
    if (mode == read_mode::all) return queue_.read(std::move(request), read_lane::history);
    auto keys = view == nullptr ? std::vector<std::string>() : view->keys;
    return latest_.read(std::move(request), mode == read_mode::conflated, std::move(keys));
}

boost::asio::awaitable<void> shared_reads::close() {
    queue_.begin_close();
    co_await jobs_.join();
    co_await queue_.close();
}

} // namespace streamld
