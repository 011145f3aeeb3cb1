// GET /streams/{s}/events/{n}

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/exchange/problem.hpp"
#include "base/json_string.hpp"
#include "hub/frame.hpp"

namespace streamld::api {

namespace {

store::offset_t read_number(std::string_view segment) {
    const auto number = parse_offset(segment);
    if (!number)
        throw problem(kind::invalid_cursor, "an event's number is plain digits, from 1 on");
    return *number;
}

void check_exists(store::offset_t number, const store::event_page& page) {
    const auto& bounds = page.bounds;
    if (!bounds.exists)
        throw problem(
            kind::unknown_stream, "nothing was ever published to this stream, or it was deleted"
        );
    if (number == 0 || number > bounds.head)
        throw problem(
            kind::unknown_event,
            "no event has this number yet; the newest is " + std::to_string(bounds.head)
        );
    if (number <= bounds.horizon || page.events.empty())
        throw problem(
            kind::event_gone,
            "events up to " + std::to_string(bounds.horizon) + " were trimmed away"
        );
}

} // namespace

answer_t get_event(exchange& request) {
    if (!request.accepted)
        throw problem(kind::not_acceptable, "an event is application/json or application/ld+json");
    const bool is_jsonld = request.accepted == representation::jsonld;
    const auto number = read_number(request.names[1]);
    store::read_request wanted;
    wanted.stream = request.names[0];
    wanted.after = number > 0 ? number - 1 : 0;
    wanted.through = number > 0 ? number : 1;
    wanted.events_max = 1;
    const auto page = co_await request.here.engine.read(std::move(wanted), request.deadline());
    check_exists(number, page);

    net::response answer;
    answer.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    answer.set("Vary", "Accept");
    answer.set("Cache-Control", "no-cache");
    answer.body = envelope_json(request.names[0], page.events.front(), is_jsonld);
    if (is_jsonld) {
        std::string context = "\"@context\":";
        append_json_string(context, jsonld_context_url());
        answer.body.insert(1, context + ',');
    } else {
        answer.set("Link", context_link);
    }
    co_return answer;
}

} // namespace streamld::api
