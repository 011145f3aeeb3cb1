// live/ has the answers that go on: event streams, long-polls, NDJSON ranges and WebSockets.
//
// Server-sent events (docs/reference/sse.md): one stream, or several on one response.

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/live/event_stream_start.hpp"
#include "api/live/live_responses.hpp"
#include "api/read/event_stream_session.hpp"
#include "api/read/gap_answer.hpp"
#include "delivery/sse_response.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

net::response head_of(const exchange& request) {
    net::response head = event_stream_head();
    add_addresses(request, head);
    return head;
}

net::response
refuse_start(const exchange& request, const event_stream_start& start, const gap_signal& gap) {
    if (!start.tells_gap_as_event || request.is_head) return gap_answer(gap, false);
    net::response head = head_of(request);
    head.problem = "gap";
    head.body = "event: gap\ndata: " + gap_json(gap, {}, start.is_jsonld) + "\n\n";
    return head;
}

/// A browser comes back by itself after the end that it was told of. Only this stops it for good.
bool has_seen_the_end(const event_stream_start& start, const std::vector<opening>& openings) {
    return start.is_return && std::ranges::all_of(openings, [](const opening& found) {
               return found.bounds.is_closed && found.after >= found.bounds.head;
           });
}

net::response nothing_more() {
    net::response answer{204};
    answer.set("Cache-Control", "no-store");
    return answer;
}

} // namespace

answer_t
answer_event_stream(exchange& request, std::vector<std::string> streams, bool is_multiple) {
    for (const std::string& stream : streams)
        request.rights.require(auth::right::subscribe, stream);
    const event_stream_start start = read_event_stream_start(request, streams, is_multiple);
    for (const subscribe_request& asked : start.requests)
        request.rights.require_consumer(asked.stream, asked.start.consumer);
    hub& shard_hub = request.shard.hub;
    std::vector<opening> openings;
    for (const subscribe_request& asked : start.requests) {
        opening found = co_await open_subscription(shard_hub, asked, start.format(is_multiple));
        if (found.gap) co_return refuse_start(request, start, *found.gap);
        openings.push_back(std::move(found));
    }
    if (has_seen_the_end(start, openings)) co_return nothing_more();
    if (request.is_head) co_return head_of(request);
    request.rights.take_seat();

    sse_options options = start.options(is_multiple);
    options.is_snapshot_trimmed = std::ranges::any_of(openings, &opening::is_snapshot_trimmed);
    options.heartbeat = request.shard.settings.heartbeat;
    live_client who = live_client_of(request, transport::sse);
    net::response head = head_of(request);
    request.add_common_headers(head);
    auto session = std::make_unique<event_stream_session>(
        request.shard, std::move(request.http), options, std::move(request.rights), std::move(who)
    );
    session->begin(head, start.requests, std::move(openings));
    request.shard.sessions.keep("event stream", std::move(session));
    co_return std::nullopt;
}

} // namespace streamld::api
