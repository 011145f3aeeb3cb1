// GET /streams/{s}/events: Accept decides whether it is a page, a range as NDJSON or an event
// stream; and GET /events, which is an event stream of one or more streams named by `?stream=`,
// or any of these forms for the streams of a pattern.

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/live/compression.hpp"
#include "api/live/live_responses.hpp"
#include "api/read/filtered_reads.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/located_start.hpp"
#include "api/read/page.hpp"
#include "api/read/replica_wait.hpp"
#include "api/read/stream_name.hpp"
#include "api/read/subscribe_request.hpp"
#include "encoding/frame.hpp"

#include <algorithm>
#include <span>

namespace streamld::api {

namespace {

constexpr int table_retries_max = 2;

constexpr std::string_view only_event_streams[] = {
    "safe",
    "id",
    "event",
    "gap",
    "position",
    "heartbeat",
    "disconnect",
    "lastEventId",
    "Last-Event-ID"};
constexpr std::string_view only_pages[] = {"wait", "before"};
constexpr std::string_view never_endless[] = {"wait", "limit", "before"};
constexpr std::string_view never_with_before[] = {
    "after", "last", "since", "from", "consumer", "wait", "removals", "conflate"};
constexpr std::string_view never_in_pattern_ranges[] = {"limit", "format"};

void refuse_names(
    const parameters& query, std::span<const std::string_view> names, std::string_view where
) {
    for (const auto name : names)
        if (query.find(name) != nullptr)
            throw problem(
                kind::invalid_parameter, '`' + std::string(name) + "` " + std::string(where)
            );
}

void check_names(const parameters& query, representation wanted) {
    if (wanted == representation::event_stream) {
        refuse_names(
            query,
            never_endless,
            "does not apply to SSE; remove it, or request another format with Accept"
        );
        return;
    }
    if (query.find("before") != nullptr)
        refuse_names(query, never_with_before, "cannot be combined with `before`");
    refuse_names(query, only_event_streams, "applies only to SSE (Accept: text/event-stream)");
    if (wanted == representation::ndjson)
        refuse_names(query, only_pages, "applies only to pages (Accept: application/json)");
}

/// `format=` is another way to ask for one, as on event streams.
wire_format page_format(const parameters& query, representation wanted) {
    const auto* name = query.find("format");
    if (name != nullptr && *name == "payload")
        throw problem(
            kind::invalid_parameter,
            "format=payload requires Accept: text/event-stream or Accept: application/x-ndjson"
        );
    if (name != nullptr && *name != "ld+json" && *name != "cloudevents")
        throw problem(
            kind::invalid_parameter, "for a page, `format` must be ld+json or cloudevents"
        );
    if (name != nullptr)
        wanted = *name == "ld+json" ? representation::jsonld : representation::cloud_batch;
    if (wanted == representation::jsonld) return {framing::item, frame_content::jsonld};
    if (wanted == representation::cloud_batch) return {framing::item, frame_content::cloud_event};
    return {framing::item};
}

std::string
join_items(const store::event_page& page, const std::string& stream, wire_format format) {
    block_builder builder(stream, page.bounds.epoch, format);
    for (const auto& event : page.events)
        builder.add(event);
    const frame_block& block = builder.frames();
    std::string items;
    items.reserve(page.events.empty() ? 0 : block.bytes(0, block.size()).size() + block.size());
    for (std::size_t i = 0; i < block.size(); ++i) {
        if (i > 0) items += ',';
        items += block.bytes(i, i + 1);
    }
    return items;
}

void require(const store::stream_bounds& bounds) {
    if (!bounds.exists)
        throw problem(
            kind::unknown_stream,
            "the stream does not exist; check the name, or subscribe to wait for its first event"
        );
}

/// Where a read begins and ends.
struct read_range {
    std::optional<store::offset_t> after; // Empty: the oldest event, which the page itself knows.
    store::offset_t through = store::offset_max;
    std::optional<store::offset_t> latest_through;
    bool is_before_snapshot = false;

    [[nodiscard]] cursor start(const view_options& view) const noexcept {
        return {after.value_or(0), through, latest_through, view.keeps_table()};
    }
};

/// If the log has to be asked for the beginning, the end is the head of the same moment: so the
/// last event is the newest, whatever is published before it is read.
boost::asio::awaitable<read_range> find_range(exchange& request, const subscribe_request& asked) {
    read_range range;
    if (const std::string* const text = request.query.find("before")) {
        const auto before = parse_offset(*text);
        if (!before) throw problem(kind::invalid_cursor, "`before` must be a sequence number");
        range.through = std::max<store::offset_t>(*before - 1, 0);
        const store::read_request last{
            .stream = asked.stream,
            .through = range.through,
            .events_max = page_limit(request.query)};
        const auto found = co_await locate_last_matches(
            request.shared.engine, last, asked.view, request.deadline()
        );
        range.after = found.after;
        range.through = std::min(range.through, found.info.bounds.head);
        co_return range;
    }
    if (asked.start.kind == store::start_kind::oldest && !asked.is_from_latest() &&
        !asked.view.keeps_table())
        co_return range;
    if (asked.start.kind == store::start_kind::after) {
        range.after = asked.start.value;
        range.latest_through = asked.latest_through;
        co_return range;
    }
    const located_start start = co_await locate_start(request, asked);
    require(start.bounds);
    co_return read_range{
        start.after, start.bounds.head, start.latest_through, start.is_before_snapshot};
}

boost::asio::awaitable<store::event_page>
fetch_page(exchange& request, const subscribe_request& asked, cursor reader, std::size_t limit) {
    store::read_request wanted;
    wanted.stream = asked.stream;
    wanted.after = reader.position();
    wanted.through = reader.is_among_latest() ? reader.latest_through() : reader.through();
    wanted.events_max = limit;
    wanted.bytes_max = page_bytes_max;
    wanted.key = asked.view.only_key();
    wanted.includes_kept = reader.reads_table();
    if (!asked.view.is_simple())
        return read_view_page(
            request.shard.hub, std::move(wanted), asked.view, reader.is_among_latest()
        );
    if (reader.is_among_latest()) return request.shard.hub.read_latest(std::move(wanted));
    return request.shared.engine.read(std::move(wanted), request.deadline());
}

/// Whether the page has ended before `through`, although it has fewer than `limit` events.
bool is_cut_short(const store::event_page& page, store::offset_t through, std::size_t limit) {
    return !page.events.empty() && page.events.size() < limit &&
           page.scanned < std::min(through, page.bounds.head);
}

bool is_gap_reported(const cursor& reader, const store::stream_bounds& bounds, wire_format format) {
    if (reader.has_compaction_gap(bounds)) return true;
    // A batch has no `oldestAvailable` by which its reader could tell.
    return format.is_cloud_event() && !reader.is_among_latest() && reader.position() > 0 &&
           reader.judge({}, bounds) == store::verdict::trimmed;
}

/// A backward page would leave a hole if the standby lacked the events just before `before`.
boost::asio::awaitable<void> await_page(exchange& request, const subscribe_request& asked) {
    const std::string* const before = request.query.find("before");
    if (before == nullptr) return await_start(request.shard, asked, true);
    return await_stream(
        request.shard, {asked.stream, parse_offset(*before).value_or(0) - 1, asked.epoch}
    );
}

answer_t read_page(exchange& request, wire_format format) {
    const auto asked = requested_read(request, store::start_kind::oldest);
    page_facts facts;
    facts.limit = page_limit(request.query);
    facts.format = format;
    facts.stream = asked.stream;
    if (is_replica(request.shard)) co_await await_page(request, asked);
    if (!request.http->try_reserve(page_bytes_max))
        co_await reserve_response(request, page_bytes_max);
    read_range range;
    store::event_page page;
    // If a trim overtakes the first page of a table, a retry keeps a small table on one page.
    for (int retries = 0; retries <= table_retries_max; ++retries) {
        range = co_await find_range(request, asked);
        page = co_await fetch_page(request, asked, range.start(asked.view), facts.limit);
        if (!asked.is_from_latest() || page.bounds.horizon <= range.through) break;
    }
    // A backward page that is too large must lose its oldest events, not its newest.
    const bool is_backward = request.query.find("before") != nullptr;
    while (is_backward && is_cut_short(page, range.through, facts.limit)) {
        range.after =
            asked.view.is_filtered() ? page.scanned : range.through - std::ssize(page.events);
        page = co_await fetch_page(request, asked, range.start(asked.view), facts.limit);
    }
    require(page.bounds);
    facts.after = range.after.value_or(page.bounds.horizon);
    cursor reader = range.start(asked.view);
    const bool is_trimmed = is_gap_reported(reader, page.bounds, format);
    if (const auto gap = find_gap(request, asked, page.bounds, is_trimmed))
        co_return gap_response(gap_json(*gap, {}, format.is_jsonld()), format.is_jsonld());
    reader.extend_to_horizon(page.bounds);
    facts.bounds = page.bounds;
    if (!is_backward) facts.set_head(reader.through());
    facts.latest_through = range.latest_through;
    const bool has_snapshot = range.is_before_snapshot && facts.after >= page.bounds.horizon;
    facts.is_snapshot_trimmed = asked.start.kind == store::start_kind::snapshot && !has_snapshot &&
                                page.bounds.has_trimmed_snapshot;
    facts.count = page.events.size();
    facts.last = page.events.empty() ? 0 : page.events.back().offset;
    facts.scanned = page.scanned;
    auto answer = page_response(request, facts, join_items(page, asked.stream, format));
    // A Link header in a 304 would replace the cached links, including the one to the next page.
    if (answer.status == 200) add_addresses(request, answer);
    co_return answer;
}

/// The form that Accept has chosen, which the parameters must fit.
representation require_form(const exchange& request) {
    if (!request.accepted)
        throw problem(
            kind::not_acceptable,
            "Accept must allow application/json, application/ld+json, application/x-ndjson, "
            "application/cloudevents-batch+json or text/event-stream"
        );
    check_names(request.query, *request.accepted);
    return *request.accepted;
}

answer_t read_by_pattern(exchange& request) {
    const representation wanted = require_form(request);
    if (wanted == representation::event_stream) return answer_event_stream(request, {});
    if (wanted != representation::ndjson)
        return compress_page(
            request, answer_long_poll(request, page_format(request.query, wanted))
        );
    refuse_names(
        request.query,
        never_in_pattern_ranges,
        "does not apply to an NDJSON range of a pattern; read pages instead"
    );
    return answer_ndjson(request);
}

} // namespace

subscribe_request requested_read(const exchange& request, store::start_kind when_absent) {
    if (request.names.empty()) return read_pattern_subscription(request.query, when_absent);
    return read_subscribe_request(request.names[0], request.query, when_absent);
}

answer_t read_events(exchange& request) {
    const representation wanted = require_form(request);
    const bool is_page = wanted != representation::ndjson && wanted != representation::event_stream;
    const auto format = is_page ? page_format(request.query, wanted) : wire_format{};
    if (is_page && request.query.find("wait") == nullptr)
        return compress_page(request, read_page(request, format));
    // The others stay for a while.
    refuse_while_draining(request, "subscriptions");
    if (is_page) return compress_page(request, answer_long_poll(request, format));
    if (wanted == representation::ndjson) return answer_ndjson(request);
    return answer_event_stream(request, {request.names[0]});
}

answer_t follow_streams(exchange& request) {
    if (names_pattern(request.query)) return read_by_pattern(request);
    if (!request.accepted)
        throw problem(kind::not_acceptable, "Accept must allow text/event-stream");
    check_names(request.query, representation::event_stream);
    const auto host = request.header("Host").value_or(std::string_view{});
    const auto public_url = request.host_url();
    std::vector<std::string> streams;
    for (const auto& text : request.query.all("stream"))
        streams.push_back(resolve_stream_name(text, host, public_url));
    if (streams.empty())
        throw problem(
            kind::invalid_parameter,
            "`stream` is missing; specify one or more streams, or a pattern with `match`"
        );
    if (streams.size() > request.shard.settings.subscriptions_per_connection_max) {
        request.shard.counters.refused(limit::subscriptions);
        throw problem(
            kind::invalid_parameter,
            "too many streams; a connection can subscribe to at most " +
                std::to_string(request.shard.settings.subscriptions_per_connection_max)
        );
    }
    return answer_event_stream(request, std::move(streams));
}

} // namespace streamld::api
