// Reading events: those of one stream, of several streams or of a pattern, or a single one. Accept
// decides between a page, an NDJSON range and SSE.

#include "api/exchange/answers.hpp"
#include "api/exchange/credential.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/compression.hpp"
#include "api/http_reads/responses.hpp"
#include "api/publish/cloud_binding.hpp"
#include "api/read/open_read.hpp"
#include "api/read/stream_name.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/json_string.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/cloud_events.hpp"
#include "encoding/frame.hpp"

#include <span>

namespace streamld::api {

namespace {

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
constexpr std::string_view never_endless[] = {"wait", "limit", "before", "until"};
constexpr std::string_view never_with_before[] = {
    "after", "last", "since", "from", "consumer", "wait", "removals", "conflate"};
constexpr std::string_view never_with_until[] = {"from", "wait", "before"};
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
    if (query.find("until") != nullptr)
        refuse_names(query, never_with_until, "cannot be combined with `until`");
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
            kind::invalid_parameter,
            "for a page, `format` must be ld+json or cloudevents, or messages for a pattern"
        );
    if (name != nullptr)
        wanted = *name == "ld+json" ? representation::jsonld : representation::cloud_batch;
    if (wanted == representation::jsonld) return {framing::item, frame_content::jsonld};
    if (wanted == representation::cloud_batch) return {framing::item, frame_content::cloud_event};
    return {framing::item};
}

bool wants_raw(const exchange& request) {
    const auto* name = request.query.find("format");
    return name != nullptr && *name == "raw";
}

/// The form that Accept has chosen, which the parameters must fit.
representation require_form(const exchange& request) {
    // The SDKs of LLM providers send `Accept: application/json` even when they expect SSE.
    if (wants_raw(request) && request.accepted != representation::ndjson) {
        refuse_names(request.query, never_endless, "does not apply to format=raw; remove it");
        return representation::event_stream;
    }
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
    if (wanted != representation::ndjson) {
        const auto* name = request.query.find("format");
        const auto format = name != nullptr && *name == "messages"
                                ? wire_format{framing::websocket}
                                : page_format(request.query, wanted);
        return compress_page(request, answer_long_poll(request, format));
    }
    refuse_names(
        request.query,
        never_in_pattern_ranges,
        "does not apply to an NDJSON range of a pattern; read pages instead"
    );
    return answer_ndjson(request);
}

answer_t read_events(exchange& request) {
    const representation wanted = require_form(request);
    const bool is_page = wanted != representation::ndjson && wanted != representation::event_stream;
    const auto format = is_page ? page_format(request.query, wanted) : wire_format{};
    if (is_page && request.query.find("wait") == nullptr)
        return compress_page(request, answer_page(request, format));
    // The others stay for a while.
    refuse_while_draining(request, "subscriptions");
    if (is_page) return compress_page(request, answer_long_poll(request, format));
    if (wanted == representation::ndjson) return answer_ndjson(request);
    return answer_event_stream(request, {request.names[0]});
}

answer_t follow_streams(exchange& request) {
    if (names_pattern(request.query)) return read_by_pattern(request);
    if (!request.accepted && !wants_raw(request))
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

// The first of each list is for clients that do not say what they accept.
using offer = representation;
constexpr representation page_first[] = {
    offer::json, offer::jsonld, offer::ndjson, offer::event_stream, offer::cloud_batch};
constexpr representation sse_first[] = {
    offer::event_stream, offer::json, offer::jsonld, offer::ndjson, offer::cloud_batch};
constexpr representation payloads_first[] = {
    offer::event_stream, offer::ndjson, offer::json, offer::jsonld, offer::cloud_batch};
constexpr representation only_sse[] = {offer::event_stream};

/// Pages have no format=payload, so its default is SSE.
bool wants_payloads(std::string_view query) {
    const auto format = find_in_query(query, "format");
    return format == "payload" || format == "raw";
}

offer_list offers_for_stream(std::string_view query) {
    static_cast<void>(find_in_query(query, "prefix")); // As in /events, a repeated one is an error.
    return wants_payloads(query) ? offer_list(payloads_first) : page_first;
}

/// Only a pattern has all forms. `match` is for following, as `stream` is, and `prefix` for paging.
offer_list offers_for_streams(std::string_view query) {
    const bool has_prefix = find_in_query(query, "prefix").has_value();
    if (!has_prefix && !find_in_query(query, "match")) return only_sse;
    if (wants_payloads(query)) return payloads_first;
    const bool is_paged =
        has_prefix || find_in_query(query, "limit") || find_in_query(query, "wait");
    return is_paged ? offer_list(page_first) : sse_first;
}

store::offset_t read_number(std::string_view segment) {
    const auto number = parse_offset(segment);
    if (!number)
        throw problem(
            kind::invalid_cursor,
            "the sequence number must be a positive integer without leading zeros"
        );
    return *number;
}

void check_exists(store::offset_t number, const store::event_page& page) {
    const auto& bounds = page.bounds;
    if (!bounds.exists)
        throw problem(
            kind::unknown_stream,
            "the stream does not exist; it was never created, or it was deleted"
        );
    if (number == 0 || number > bounds.head)
        throw problem(
            kind::unknown_event,
            "no event has this sequence number; the stream's head is " + std::to_string(bounds.head)
        );
    if (number <= bounds.horizon || page.events.empty())
        throw problem(
            kind::event_gone, "events up to " + std::to_string(bounds.horizon) + " were trimmed"
        );
}

enum class event_form { json, jsonld, structured, binary, batch };

event_form read_event_form(const exchange& request) {
    if (const auto* format = request.query.find("format")) {
        if (*format == "cloudevents") return event_form::structured;
        if (*format == "cloudevents-binary") return event_form::binary;
        throw problem(
            kind::invalid_parameter, "`format` must be cloudevents or cloudevents-binary"
        );
    }
    if (!request.accepted)
        throw problem(
            kind::not_acceptable,
            "Accept must allow application/json, application/ld+json or "
            "application/cloudevents+json"
        );
    if (request.accepted == representation::cloud_event) return event_form::structured;
    if (request.accepted == representation::cloud_batch) return event_form::batch;
    return request.accepted == representation::jsonld ? event_form::jsonld : event_form::json;
}

net::response
envelope_answer(std::string_view stream, const store::event_view& event, bool is_jsonld) {
    net::response answer;
    answer.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    answer.body = envelope_json(stream, event, is_jsonld);
    if (is_jsonld) {
        std::string context = "\"@context\":";
        append_json_string(context, jsonld_context_url());
        answer.body.insert(1, context + ',');
    } else {
        answer.set("Link", context_link);
    }
    return answer;
}

net::response event_answer(exchange& request, const store::event_page& page, event_form form) {
    const event_origin origin{request.names[0], page.bounds.epoch};
    const auto& event = page.events.front();
    if (form == event_form::json || form == event_form::jsonld)
        return envelope_answer(origin.stream, event, form == event_form::jsonld);
    net::response answer;
    if (form == event_form::batch) {
        answer.set("Content-Type", cloud_batch_type);
        answer.body += '[';
        append_cloud_events(answer.body, origin, event, ",");
        answer.body += ']';
        return answer;
    }
    answer.set("Content-Type", cloud_event_type);
    append_cloud_event(answer.body, origin, event);
    if (form == event_form::structured) return answer;
    return binary_mode_answer(request, answer.body).value_or(answer);
}

answer_t get_event(exchange& request) {
    const auto form = read_event_form(request);
    const auto number = read_number(request.names[1]);
    const subscribe_request page_of_one{
        .stream = request.names[0], .kind = read_kind::page, .through = number};
    co_await admit_read(request.shard, request.rights, page_of_one);
    store::read_request wanted;
    wanted.stream = request.names[0];
    wanted.after = number > 0 ? number - 1 : 0;
    wanted.through = number > 0 ? number : 1;
    wanted.events_max = 1;
    const auto page = co_await request.read(&store::log_reader::read, std::move(wanted));
    check_exists(number, page);

    auto answer = event_answer(request, page, form);
    answer.set("Vary", "Accept");
    answer.set("Cache-Control", "no-cache");
    co_return answer;
}

offer_list offers_for_event(std::string_view /*query*/) {
    using enum representation;
    static constexpr representation forms[] = {json, jsonld, cloud_event, cloud_batch};
    return forms;
}

} // namespace

route_list event_routes() {
    auto options = with_read_options({"limit", "wait", "strict", "format"});
    options.append_range(only_event_streams);
    auto of_stream = options;
    of_stream.insert(of_stream.end(), {"before", "until"});
    options.insert(options.begin(), {"stream", "match", "prefix"});
    return {
        route("GET", "/streams/{s}/events", right::subscribe, read_events)
            .with_query(of_stream)
            .with_offers(offers_for_stream),
        route("GET", "/events", right::subscribe, follow_streams)
            .with_query(options)
            .with_offers(offers_for_streams)
            .with(trait::refused_in_drain),
        route("GET", "/streams/{s}/events/{n}", right::subscribe, get_event)
            .with_query({"format"})
            .with_offers(offers_for_event),
    };
}

} // namespace streamld::api
