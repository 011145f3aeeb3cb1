// A page that waits for its first events (docs/reference/http.md).

#include "api/exchange/answers.hpp"
#include "api/live/live_responses.hpp"
#include "api/read/bounded_read.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/page.hpp"
#include "delivery/longpoll_sink.hpp"
#include "hub/stream_subscription.hpp"

namespace streamld::api {

namespace {

// Slows down a client that ignores `closed` and keeps polling after the last event.
constexpr std::chrono::milliseconds pause_at_end{200};
// The client paces its long-polls, so they must not wait for a long conflation interval.
constexpr std::chrono::milliseconds poll_conflation_max{100};

struct page_options {
    wire_format format;
    std::size_t limit = 0;
    watchdog::clock::time_point deadline; // Of the wait.
};

/// Events that arrive during the wait reveal neither a new stream's epoch nor that it has closed.
boost::asio::awaitable<void> refresh_bounds(hub& shard_hub, page_facts& facts) {
    if (!facts.bounds.exists) {
        facts.bounds = co_await shard_hub.look(facts.stream);
    } else if (facts.count > 0 && facts.last >= facts.bounds.head && !facts.bounds.is_closed) {
        try {
            store::stream_bounds current = co_await shard_hub.look(facts.stream);
            if (current.epoch == facts.bounds.epoch) facts.bounds = std::move(current);
        } catch (const store::error&) {
            // The events can still be returned, and the next page reports the close.
        }
    }
}

answer_t poll_stream(exchange& request, opened_read opened, page_options options) {
    const store::stream_bounds at_start = opened.stream.bounds;
    const bool reads_last =
        opened.request.start.kind == store::start_kind::last ||
        (opened.request.is_from_latest() && !opened.request.view.only_key().empty());
    page_facts facts{
        .stream = opened.request.stream,
        .after = opened.stream.after,
        .limit = options.limit,
        .latest_through = opened.stream.latest_through,
        .is_snapshot_trimmed = opened.stream.is_snapshot_trimmed,
        .format = options.format,
    };
    longpoll_sink page(options.limit, page_bytes_max);
    bounded_read read(request, transport::longpoll, std::move(opened), page);
    const auto has_timed_out = [&](watchdog::clock::time_point now) {
        return now >= (page.is_waiting() ? options.deadline : options.deadline + page_reading_max);
    };
    co_await read.poll(has_timed_out);

    const bool is_jsonld = options.format.is_jsonld();
    if (page.told_gap())
        co_return gap_response(gap_json(*page.told_gap(), {}, is_jsonld), is_jsonld);
    facts.bounds = read.source<stream_subscription>().bounds();
    facts.last = page.last();
    facts.count = page.count();
    facts.scanned = page.scanned();
    co_await refresh_bounds(request.shard.hub, facts);
    // The "last" events are those at the start of the read, whatever was published since.
    if (reads_last && page.is_full()) facts.set_head(std::max(at_start.head, page.last()));
    if (at_start.is_closed && facts.after >= at_start.head)
        co_await request.shard.hub.pause(pause_at_end);
    co_return page_response(request, facts, page.items());
}

answer_t poll_pattern(exchange& request, opened_read opened, page_options options) {
    const journal_place start = opened.pattern.from.place;
    pattern_page_sink page(options.limit, page_bytes_max, options.format.is_cloud_event());
    bounded_read read(request, transport::longpoll, std::move(opened), page);
    const auto& source = read.source<pattern_subscription>();
    const auto has_timed_out = [&](watchdog::clock::time_point now) {
        if (source.is_caught_up()) return now >= options.deadline;
        // A page always makes progress, however slow the store is.
        return now >= options.deadline + page_reading_max && source.position().place > start;
    };
    co_await read.poll(has_timed_out);

    const bool is_jsonld = options.format.is_jsonld();
    if (const auto gap = page.told_gap())
        co_return gap_response(pattern_gap_json(source.name(), *gap, {}, is_jsonld), is_jsonld);
    co_return pattern_page_response(request, source, page, options.format);
}

} // namespace

answer_t answer_long_poll(exchange& request, wire_format format) {
    const bool waits = request.query.find("wait") != nullptr;
    const auto wait = waits ? read_wait(request.query) : std::chrono::seconds(0);
    auto wanted =
        requested_read(request, waits ? store::start_kind::live : store::start_kind::oldest);
    wanted.view.conflate = std::min(wanted.view.conflate, poll_conflation_max);
    const std::size_t limit = page_limit(request.query);
    const auto extent = waits ? read_extent::first_events : read_extent::to_head;
    opened_read opened =
        co_await open_read(request.shard, request.rights, std::move(wanted), format, extent);
    if (opened.has_gap())
        co_return gap_response(opened.gap_json(format.is_jsonld()), format.is_jsonld());
    // A long-poll that has to wait for its first event must not delay other requests.
    const bool has_backlog = opened.request.pattern
                                 ? opened.pattern.from.place < opened.pattern.head
                                 : opened.stream.after < opened.stream.bounds.head;
    if (has_backlog && !request.http->try_reserve(page_bytes_max))
        co_await reserve_response(request, page_bytes_max);
    const auto poll = opened.request.pattern ? poll_pattern : poll_stream;
    auto polling = poll(request, std::move(opened), {format, limit, watchdog::clock::now() + wait});
    co_return co_await std::move(polling);
}

} // namespace streamld::api
