// GET /streams/{s}/events/{n}

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/publish/cloud_binding.hpp"
#include "api/read/open_read.hpp"
#include "api/resources/resources.hpp"
#include "base/json_string.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/cloud_events.hpp"
#include "encoding/frame.hpp"

namespace streamld::api {

namespace {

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

route_list single_event_routes() {
    return {
        route("GET", "/streams/{s}/events/{n}", right::subscribe, get_event)
            .with_query({"format"})
            .with_offers(offers_for_event),
    };
}

} // namespace streamld::api
