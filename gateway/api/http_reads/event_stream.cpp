// Server-sent events of one stream, several streams or a pattern (docs/reference/sse.md).

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/event_stream_start.hpp"
#include "api/http_reads/responses.hpp"
#include "api/read/event_stream_session.hpp"
#include "api/read/filtered_reads.hpp"
#include "api/read/gap_answer.hpp"
#include "delivery/pattern_sse_sink.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

bool is_at_end(const opened_read& read) {
    return read.stream.bounds.is_closed && read.stream.after >= read.stream.bounds.head;
}

void refuse_abandoned(const store::stream_bounds& bounds) {
    constexpr auto detail = "the stream was closed as abandoned, so it is incomplete";
    if (bounds.is_abandoned) throw problem(kind::stream_closed, detail).with_head(bounds.head);
}

/// The response to a client that has reconnected after a final `gap` event.
answer_t repeat_gap(exchange& request, const subscribe_request& read, store::verdict reason) {
    if (read.pattern) co_return gap_response(pattern_gap(read.name(), reason), false);
    store::stream_bounds bounds = co_await request.shard.hub.reads.bounds(read.stream);
    co_return gap_response(stream_gap(read.stream, reason, std::move(bounds)), false);
}

/// Whether a raw read gets 204. Throws problem at the end of an abandoned stream. A raw reader
/// receives IDs only with events, so it can be at the end with no ID, or with one below the head.
boost::asio::awaitable<bool>
is_raw_read_over(const exchange& request, const opened_read& read, bool is_reconnect) {
    const store::stream_bounds& bounds = read.stream.bounds;
    if (!bounds.is_closed) co_return false;
    bool has_more = !is_at_end(read);
    if (has_more && read.request.view.is_filtered()) {
        const store::read_request rest{
            .stream = read.request.stream, .after = read.stream.after, .through = bounds.head};
        has_more = co_await request.read(may_have_matches, rest, std::cref(read.request.view));
    }
    if (has_more) co_return false;
    refuse_abandoned(bounds);
    // EventSource needs the 204, but an SDK throws if a response has no body.
    co_return is_reconnect || request.header("Accept") == "text/event-stream";
}

void follow_raw(event_stream_session& session, opened_read read) {
    // This format has no signals. Only the end of the response shows whether it is complete.
    session.subscribe(std::move(read), std::make_unique<writer_sink>(session.out()));
    session.out().flush();
}

void follow_pattern(event_stream_session& session, opened_read read, const sse_options& options) {
    const pattern_opening& start = read.pattern;
    auto output = std::make_unique<pattern_sse_sink>(session.out(), options, start, [&session] {
        session.end_after_gap_event();
    });
    const read_signal first = read.signal_at_start(signal_kind::position);
    const bool has_backlog = start.from.place < start.head;
    if (has_backlog) output->send(first, start.notice);
    if (start.notice.has(omission::stale) && options.has_named_events())
        output->signal(read.signal_at_start(signal_kind::stale));
    // At the head, the subscription itself reports the position at once, but not the notice.
    if (!has_backlog && !start.notice.empty()) output->send(first, start.notice);
    session.subscribe(std::move(read), std::move(output));
}

read_notice combined_notice(std::span<const opened_read> reads) {
    read_notice all = reads.size() == 1 ? reads.front().notice() : read_notice();
    for (const opened_read& read : reads)
        all.add(read.notice());
    return all;
}

void follow_named(
    event_stream_session& session, std::span<opened_read> reads, const sse_options& options
) {
    const auto response = std::make_shared<sse_response>(session.out(), options);
    std::vector<std::unique_ptr<sink>> outputs;
    for (const opened_read& read : reads)
        outputs.push_back(response->add(read.request.stream, read.stream));
    // This precedes the first position, which can tell the client that it has caught up.
    for (const opened_read& read : reads)
        if (read.notice().has(omission::stale) && options.has_named_events())
            response->signal(read.signal_at_start(signal_kind::stale));
    response->begin(combined_notice(reads));
    for (std::size_t i = 0; i < reads.size(); ++i)
        session.subscribe(std::move(reads[i]), std::move(outputs[i]));
    // This comes last, so that a client that has its response is already listed and counted.
    session.out().flush();
}

} // namespace

answer_t answer_event_stream(exchange& request, std::vector<std::string> streams) {
    // A refusal takes precedence over a gap or an invalid option of another stream.
    for (const std::string& stream : streams)
        require_read_permission(request.rights, {stream});
    event_stream_start start = read_event_stream_start(request, streams);
    if (start.gap)
        co_return co_await repeat_gap(
            request, start.requests.at(start.gap->stream), start.gap->reason
        );
    const sse_options& options = start.options;
    net::response head = event_stream_head();
    add_addresses(request, head);

    std::vector<opened_read> reads;
    for (subscribe_request& wanted : start.requests) {
        opened_read read = co_await open_read(request, std::move(wanted), options.format);
        if (const auto gap = read.gap()) {
            if (!options.has_gap_event || request.is_head) co_return gap_response(*gap, false);
            head.problem = "gap";
            const std::string json = signal_json(*gap, options.format.is_jsonld());
            head.body = sse_signal(gap->kind, gap_id{gap->reason, reads.size()}.line(), json);
            co_return head;
        }
        reads.push_back(std::move(read));
    }
    // A browser reconnects even after the `end` event. Only a 204 stops it.
    bool is_over = start.is_reconnect && std::ranges::all_of(reads, is_at_end);
    // A client that was disconnected after the last event has not learned how its stream ended.
    // The JavaScript client, which has gap=event, asks for that after a 204.
    if (is_over && !options.has_gap_event)
        for (const opened_read& read : reads)
            refuse_abandoned(read.stream.bounds);
    if (options.format.is_raw())
        is_over = co_await is_raw_read_over(request, reads.front(), start.is_reconnect);
    if (is_over) {
        net::response no_content{204};
        no_content.set("Cache-Control", "no-store");
        add_notice(request, no_content, combined_notice(reads));
        co_return no_content;
    }
    if (streams.empty())
        if (const auto access = request.rights.fingerprint_for(reads.front().request.name());
            !access.empty())
            set_exposed(request, head, "StreamLD-Access", access);
    add_notice(request, head, combined_notice(reads));
    if (request.is_head) co_return head;

    request.rights.take_seat();
    auto& session = event_stream_session::start(request, std::move(head), options);
    if (streams.empty())
        follow_pattern(session, std::move(reads.front()), options);
    else if (options.format.is_raw())
        follow_raw(session, std::move(reads.front()));
    else
        follow_named(session, reads, options);
    co_return std::nullopt;
}

} // namespace streamld::api
