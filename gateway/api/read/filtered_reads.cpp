#include "api/read/filtered_reads.hpp"

#include "api/http/problem.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr offset_t scan_step_events = 1024;

/// Counts events from the newest to the oldest, until a page is full.
class backward_count {
public:
    backward_count(offset_t events, std::size_t bytes) noexcept : left_(events), room_(bytes) {}

    /// Returns false if the event does not fit. As in a forward page, the size of the newest event
    /// does not count.
    bool add(std::size_t bytes) noexcept {
        if (std::exchange(is_empty_, false)) bytes = 0;
        if (bytes > room_) return false;
        room_ -= bytes;
        --left_;
        return true;
    }

    [[nodiscard]] offset_t left() const noexcept { return left_; }

private:
    offset_t left_;
    std::size_t room_;
    bool is_empty_ = true;
};

struct measured_events {
    offset_t stored = 0;
    offset_t fitting = 0;
};

/// Finds how many of the last `search.count` events fit into `bytes_max`, without reading them.
boost::asio::awaitable<measured_events> measure_last(
    read_queue& queue, const std::string& stream, search_cursor search, std::size_t bytes_max
) {
    const offset_t after = std::max<offset_t>(search.through - search.count, 0);
    std::vector<store::size_request> range(1, {stream, after, search.through});
    const store::size_lists lists =
        co_await queue.run(queue.deadline(), &store::log_reader::read_sizes, std::move(range));
    const std::vector<std::uint32_t>& sizes = lists.front();
    backward_count count(search.count, bytes_max);
    const auto fits = [&count](std::uint32_t size) { return count.add(size); };
    const auto end = std::find_if_not(sizes.rbegin(), sizes.rend(), fits);
    co_return measured_events{std::ssize(sizes), end - sizes.rbegin()};
}

/// Scans a stream backwards in steps. The store reads only forwards, so a step must be read to its
/// end before any of its matches can be used. Steps are therefore short where events are large.
class backward_scan {
public:
    struct match {
        offset_t sequence = 0;
        std::size_t bytes = 0;
    };

    backward_scan(read_queue& queue, const std::string& stream, const view_options& view)
        : queue_(queue), view_(view) {
        request_ = {.stream = stream, .events_max = scan_step_events, .key = view.only_key()};
    }

    /// Sets `matches` to those of one step back from `end`, and returns where that step begins.
    boost::asio::awaitable<offset_t>
    step(offset_t lowest, offset_t end, store::deadline_t deadline) {
        offset_t begin = request_.after = std::max(lowest, end - scan_step_events);
        request_.through = end;
        matches.clear();
        for (bool is_measured = false; request_.after < end;) {
            if (may_be_large_ && !std::exchange(is_measured, true)) {
                const search_cursor rest{end - request_.after, end};
                const measured_events events =
                    co_await measure_last(queue_, request_.stream, rest, step_bytes_max);
                may_be_large_ = events.fitting < events.stored;
                if (may_be_large_) {
                    begin = request_.after = end - events.fitting;
                    matches.clear();
                }
            }
            // Each read takes its own slot, so that long searches take turns with other reads.
            const auto page = co_await queue_.run(deadline, &store::log_reader::read, request_);
            if (page.events.empty()) break;
            for (const store::event_view& event : page.events)
                if (view_.matches(event)) matches.push_back({event.offset, event.payload.size()});
            const offset_t covered = page.scanned - std::exchange(request_.after, page.scanned);
            may_be_large_ |= !is_measured && end - page.scanned > reads_left_max * covered;
        }
        co_return begin;
    }

    std::vector<match> matches; // Ascending.

private:
    // A step is measured if it seems to need more reads than this. A read has 1 MiB.
    static constexpr offset_t reads_left_max = 8;
    static constexpr std::size_t step_bytes_max = std::size_t{reads_left_max} << 20U;

    read_queue& queue_;
    const view_options& view_;
    store::read_request request_;
    bool may_be_large_ = false;
};

} // namespace

boost::asio::awaitable<last_matches> locate_last_matches(
    hub& shard_hub,
    const std::string& stream,
    const view_options& view,
    search_cursor search,
    const backward_limits* page
) {
    read_queue& queue = shard_hub.queue;
    const auto deadline = queue.deadline();
    const bool is_measured = page != nullptr && !view.is_filtered();
    const std::size_t bytes_max = page != nullptr ? page->bytes_max : SIZE_MAX;
    measured_events events;
    if (is_measured) events = co_await measure_last(queue, stream, search, bytes_max);
    // If no event is missing, the sizes replace the read of the bounds.
    if (events.stored > 0 && events.stored == std::min(search.count, search.through))
        co_return last_matches{search.through - events.fitting, search.through};

    const store::start_point live;
    const std::string key = view.only_key();
    const store::position current =
        co_await queue.run(deadline, &store::log_reader::locate, stream, live, key);
    const store::stream_bounds& bounds = current.info.bounds;
    const offset_t end = std::min(search.through, bounds.head);
    if (is_measured && std::exchange(search.through, end) > end)
        events = co_await measure_last(queue, stream, search, bytes_max);
    if (events.fitting < events.stored) co_return last_matches{end - events.fitting, bounds.head};

    const auto distance = view.is_filtered() ? offset_t{scanned_events_max} : search.count;
    const offset_t lowest =
        std::min(end, std::max({bounds.horizon, end - distance, search.stop_after}));
    last_matches start{view.is_filtered() ? end : lowest, bounds.head};
    start.epoch = bounds.epoch;
    start.horizon = bounds.horizon;
    backward_count count(search.count, bytes_max);
    if (count.left() == 0) co_return start;
    for (backward_scan scan(queue, stream, view); start.after > lowest;) {
        if (page != nullptr && page->has_client_left())
            throw problem(
                kind::invalid_request, "the client closed the connection before the response"
            );
        start.after = co_await scan.step(lowest, start.after, deadline);
        for (auto match = scan.matches.rbegin(); match != scan.matches.rend(); ++match) {
            start.has_matches = true;
            const bool fits = count.add(match->bytes);
            if (fits && count.left() > 0) continue;
            start.after = fits ? match->sequence - 1 : match->sequence;
            co_return start;
        }
        if (std::chrono::steady_clock::now() >= search.stop_at) break;
    }
    if (start.after <= bounds.horizon) {
        const offset_t wanted = view.is_filtered() ? 0 : std::max<offset_t>(end - distance, 0);
        const read_queue::slot slot = co_await queue.take_slot(deadline);
        const auto lost = co_await shard_hub.losses.lost_events(stream, bounds, wanted, end);
        start.notice.add(lost);
    } else if (view.is_filtered()) {
        start.notice.stop_search({count.left(), start.after});
    }
    co_return start;
}

boost::asio::awaitable<bool> may_have_matches(
    store::log_reader& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
) {
    request.key = view.only_key();
    request.events_max = scan_step_events;
    const auto is_sent = [&view](const store::event_view& event) {
        return view.sends_removals ? view.matches_key(event.key) : view.matches(event);
    };
    for (std::size_t count = 0; request.after < request.through && count < scanned_events_max;) {
        const store::event_page page = co_await engine.read(request, deadline);
        const bool is_intact = page.bounds.exists && page.bounds.horizon <= request.after;
        if (!is_intact || page.scanned <= request.after ||
            std::ranges::any_of(page.events, is_sent))
            co_return true;
        count += page.events.size();
        request.after = page.scanned;
    }
    co_return request.after < request.through;
}

} // namespace streamld::api
