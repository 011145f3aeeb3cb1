// Pages of events. A long-poll is a page that waits for its first events
// (docs/reference/http-read.md).

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/page.hpp"
#include "api/http_reads/responses.hpp"
#include "api/read/bounded_read.hpp"
#include "api/read/filtered_reads.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/last_search.hpp"
#include "delivery/page_sink.hpp"
#include "hub/stream/stream_subscription.hpp"

namespace streamld::api {

namespace {

// Slows down a client that ignores `closed` and keeps polling after the last event.
constexpr std::chrono::milliseconds pause_at_end{200};
// The client paces its long-polls, so they must not wait for a long conflation interval.
constexpr std::chrono::milliseconds poll_conflation_max{100};

struct page_options {
    wire_format format;
    std::size_t limit = 0;
    std::chrono::seconds wait;
    watchdog::clock::time_point deadline = watchdog::clock::now() + wait;
};

/// Events that arrive during the wait reveal neither a new stream's epoch nor that it has closed.
boost::asio::awaitable<void> refresh_bounds(hub& shard_hub, page_facts& facts) {
    if (!facts.bounds.exists) {
        facts.bounds = co_await shard_hub.reads.bounds(facts.stream);
    } else if (facts.count > 0 && facts.last >= facts.bounds.head && !facts.bounds.is_closed) {
        try {
            store::stream_bounds current = co_await shard_hub.reads.bounds(facts.stream);
            if (current.epoch == facts.bounds.epoch) facts.bounds = std::move(current);
        } catch (const store::error&) {
            // The events can still be returned, and the next page reports the close.
        }
    }
}

page_facts facts_at_start(const opened_read& opened, wire_format format, std::size_t limit) {
    return {
        .stream = opened.request.stream,
        .bounds = opened.stream.bounds,
        .after = opened.stream.after,
        .limit = limit,
        .latest_through = opened.stream.latest_through,
        .until_ms = opened.request.until_ms,
        .notice = opened.notice(),
        .format = format,
    };
}

void count_events(page_facts& facts, const page_sink& page, const stream_subscription& source) {
    facts.last = page.last();
    facts.count = page.count();
    facts.scanned = page.wants_more() ? source.scanned() : source.position();
    if (page.staleness_change()) facts.notice.remove(omission::stale);
    facts.notice.add_if(page.staleness_change() == true, omission::stale);
}

/// `before` asks for the last events up to that number.
subscribe_request requested_page(const exchange& request) {
    auto wanted = requested_read(request, store::start_kind::oldest);
    const std::size_t limit = page_limit(request.query);
    wanted.kind = read_kind::page;
    wanted.page_size = {limit, page_bytes_max};
    if (const std::string* const text = request.query.find("before")) {
        const auto before = parse_offset(*text);
        if (!before) throw problem(kind::invalid_cursor, "`before` must be a sequence number");
        wanted.through = std::max<offset_t>(*before - 1, 0);
        wanted.start = {store::start_kind::last, static_cast<offset_t>(limit)};
        // The search limits the payloads, but a read also counts keys.
        wanted.page_size.bytes_max *= 2;
    }
    return wanted;
}

/// A client that half-closes its connection looks as if it had left, so short work continues.
bool has_client_left(exchange& request, watchdog::clock::time_point received_at) {
    const bool is_long = watchdog::clock::now() - received_at > std::chrono::seconds(1);
    return is_long ? request.http->has_client_left() : request.http->out().is_closed();
}

/// Returns the end of the range. A gap ends the page early, and the next request reports it.
boost::asio::awaitable<offset_t>
fill_page(exchange& request, opened_read opened, page_sink& page, page_facts& facts) {
    bounded_read::timeout_check is_abandoned;
    if (const backward_limits* const backward = opened.request.backward)
        is_abandoned = [backward](auto /*now*/) { return backward->has_client_left(); };
    bounded_read read(request, transport::longpoll, std::move(opened), page);
    co_await read.poll(std::move(is_abandoned));
    const auto& source = read.source<stream_subscription>();
    count_events(facts, page, source);
    // If compaction has overtaken a table reader, its table is complete only at the new horizon.
    if (page.overtaken_at() > facts.bounds.horizon && source.bounds().epoch == facts.bounds.epoch)
        facts.bounds = source.bounds();
    co_return source.through();
}

answer_t poll_stream(exchange& request, opened_read opened, page_options options) {
    const store::stream_bounds at_start = opened.stream.bounds;
    const bool reads_last =
        opened.request.start.kind == store::start_kind::last ||
        (opened.request.is_from_latest() && !opened.request.view.only_key().empty());
    page_facts facts = facts_at_start(opened, options.format, options.limit);
    page_sink page(options.limit, page_bytes_max, request.http->memory());
    bounded_read read(request, transport::longpoll, std::move(opened), page);
    const auto& source = read.source<stream_subscription>();
    const auto has_timed_out = [&](watchdog::clock::time_point now) {
        if (page.is_waiting()) return now >= options.deadline;
        // A wait for memory has its own time limit.
        return now >= options.deadline + page_reading_max && !source.lacks_memory();
    };
    if (options.wait.count() == 0) read.finish_at_head();
    co_await read.poll(has_timed_out);

    if (const auto& gap = page.told_gap()) co_return gap_response(*gap, options.format.is_jsonld());
    facts.bounds = source.bounds();
    count_events(facts, page, source);
    co_await refresh_bounds(request.shard.hub, facts);
    // A client takes a head beyond the page for a backlog, and would never pause on a busy stream.
    if (page.has_reached_head()) facts.set_head(facts.scanned);
    // The "last" events are those at the start of the read, whatever was published since.
    if (reads_last && page.is_full()) facts.set_head(std::max(at_start.head, page.last()));
    if (at_start.is_closed && facts.after >= at_start.head)
        co_await request.shard.hub.pause(pause_at_end);
    co_return page_response(request, facts, page.events());
}

answer_t poll_pattern(exchange& request, opened_read opened, page_options options) {
    const journal_position start = opened.pattern.from;
    read_notice notice = opened.notice();
    pattern_page_sink page(options.limit, page_bytes_max, options.format, request.http->memory());
    bounded_read read(request, transport::longpoll, std::move(opened), page);
    const auto& source = read.source<pattern_subscription>();
    const auto has_timed_out = [&](watchdog::clock::time_point now) {
        if (source.is_caught_up()) return now >= options.deadline;
        // A page always makes progress, however slow the store is.
        return now >= options.deadline + page_reading_max && source.position().place > start.place;
    };
    if (options.wait.count() == 0) read.finish_at_head();
    co_await read.poll(has_timed_out);

    if (const auto& gap = page.told_gap()) co_return gap_response(*gap, options.format.is_jsonld());
    notice.add_if(source.reads_stale_stream(), omission::stale);
    co_return pattern_page_response(request, start, source, page, notice, options.format);
}

} // namespace

answer_t answer_page(exchange& request, wire_format format) {
    subscribe_request wanted = requested_page(request);
    const auto has_left = [&] { return has_client_left(request, wanted.received_at); };
    const backward_limits backward{page_bytes_max, has_left};
    const bool is_backward = wanted.through.has_value();
    if (is_backward) wanted.backward = &backward;
    if (wanted.until_ms) co_await locate_end(request, wanted);
    for (;;) {
        opened_read opened = co_await open_read(request, wanted, format);
        if (const auto gap = opened.gap()) co_return gap_response(*gap, format.is_jsonld());
        page_facts facts = facts_at_start(opened, format, wanted.page_size.events_max);
        // The start of a backward page already limits its size.
        const std::size_t bytes_max = is_backward ? SIZE_MAX : page_bytes_max;
        page_sink page(facts.limit, bytes_max, request.http->memory());
        const offset_t end = co_await fill_page(request, std::move(opened), page, facts);
        // The client of a backward page does not read on, so no later request would report the gap.
        if (is_backward && page.told_gap() && !has_left()) continue;
        // The client has left, or the stream has changed between the search and the read.
        if (is_backward && !page.is_full() && facts.scanned < end)
            throw problem(kind::store_unavailable, "the read was interrupted; retry later");
        if (!is_backward) facts.set_head(std::max(end, facts.after));
        auto answer = page_response(request, facts, page.events());
        // A Link header in a 304 would replace the cached links, including the one to the next
        // page.
        if (answer.status == 200) add_addresses(request, answer);
        co_return answer;
    }
}

answer_t answer_long_poll(exchange& request, wire_format format) {
    const bool waits = request.query.find("wait") != nullptr;
    const auto wait = waits ? read_wait(request.query) : std::chrono::seconds(0);
    auto wanted =
        requested_read(request, waits ? store::start_kind::live : store::start_kind::oldest);
    wanted.view.conflate = std::min(wanted.view.conflate, poll_conflation_max);
    const std::size_t limit = page_limit(request.query);
    wanted.kind = waits ? read_kind::long_poll : read_kind::range;
    if (waits) search_to_end(wanted);
    opened_read opened = co_await open_read(request, std::move(wanted), format);
    if (const auto gap = opened.gap()) co_return gap_response(*gap, format.is_jsonld());
    const page_options options{format, limit, wait};
    auto polling = opened.request.pattern ? poll_pattern(request, std::move(opened), options)
                                          : poll_stream(request, std::move(opened), options);
    co_return co_await std::move(polling);
}

} // namespace streamld::api
