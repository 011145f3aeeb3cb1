// A whole range as NDJSON: one EventEnvelope a line, chunked, so that a cut is visible.

#include "api/exchange/access_watch.hpp"
#include "api/exchange/client.hpp"
#include "api/http/problem.hpp"
#include "api/live/live_responses.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/located_start.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/live_readers.hpp"
#include "delivery/ndjson_sink.hpp"
#include "hub/stream_subscription.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace streamld::api {

namespace {

std::uint64_t line_limit(const parameters& query) {
    const std::string* const text = query.find("limit");
    if (text == nullptr) return std::numeric_limits<std::uint64_t>::max();
    const auto lines = parse_offset(*text);
    if (!lines || *lines == 0)
        throw problem(kind::invalid_parameter, "`limit` must be a positive number of events");
    return static_cast<std::uint64_t>(*lines);
}

} // namespace

answer_t answer_ndjson(exchange& request, std::string stream) {
    const subscribe_request asked =
        read_subscribe_request(std::move(stream), request.query, store::start_kind::oldest);
    const std::uint64_t limit = line_limit(request.query);
    // Read afresh: the range goes to the head at the time of the request, whoever published.
    located_start start = co_await locate_start(request, asked);
    if (!start.bounds.exists)
        throw problem(
            kind::unknown_stream,
            "the stream does not exist; it was never created, or it was deleted"
        );
    if (auto refusal = refuse_foreign_epoch(request, asked, start.bounds, false))
        co_return std::move(*refusal);
    const cursor first{start.after, start.bounds.head, start.latest_through};
    if (first.has_compaction_gap(start.bounds))
        co_return refuse_trimmed(request, asked.stream, start.bounds, false);
    if (request.is_head) co_return ndjson_head();
    wire_format format;
    format.how = framing::line;
    const std::string* const form = request.query.find("format");
    format.is_payload_alone = form != nullptr && *form == "payload";
    format.is_cloud_event = form != nullptr && *form == "cloudevents";
    opening found =
        request.shard.hub.open_at(asked.stream, start.after, std::move(start.bounds), format);
    found.latest_through = start.latest_through;
    const live_client who = live_client_of(request, transport::ndjson);
    ndjson_sink lines{request.http->out(), limit};
    subscription_options options;
    options.key = asked.key;
    options.through = found.bounds.head;
    options.is_read = true;
    options.by = transport::ndjson;
    subscription reader{request.shard.hub, std::move(found), lines, std::move(options)};
    const live_readers::entry listed{request.shard.readers, who, reader, asked.start.consumer};
    net::response head = ndjson_head();
    request.add_common_headers(head);
    request.http->begin_stream(std::move(head), true);
    const access_watch guard{
        request.shard.watchdog, request.rights, [&reader](ending over) { reader.stop(over); }};
    const ending why = co_await reader.run();
    request.shard.client_log.ended(who, why, {{asked.stream, reader.position()}});
    co_await end_ndjson(*request.http, why);
    co_return std::nullopt;
}

} // namespace streamld::api
