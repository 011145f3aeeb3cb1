// POST /streams/{s}/events: one event, or a batch as NDJSON, or the end of the stream, or both. The
// headers are judged before the body is read.

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/handlers.hpp"
#include "api/exchange/publication.hpp"
#include "api/exchange/schema_check.hpp"
#include "api/exchange/webhook.hpp"
#include "api/streams/cloud_binding.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"

namespace streamld::api {

namespace {

/// What the answer depends on, besides the outcome.
struct publish_form {
    explicit publish_form(const store::append_request& request) noexcept
        : is_batch(request.is_batch), closes(request.closes), has_events(!request.events.empty()) {}

    bool is_batch;
    bool closes;
    bool has_events;
};

net::response
published(const std::string& stream, publish_form form, const store::append_outcome& outcome) {
    auto answer = json_answer(form.has_events ? 201 : 200);
    answer.body.reserve(64 + stream.size());
    json_object body(answer.body);
    body.text("stream", stream);
    if (!form.has_events) {
        body.number("head", outcome.last);
    } else if (form.is_batch) {
        body.number("first", outcome.first).number("last", outcome.last);
    } else {
        body.number("sequence", outcome.first);
        std::string place;
        place.reserve(64 + stream.size());
        place.append("/streams/").append(percent_encode(stream)).append("/events/");
        append_integer(place, outcome.first);
        answer.set("Location", place);
    }
    if (form.closes) body.boolean("closed", true);
    body.close();
    if (outcome.replayed) answer.set("Idempotency-Replayed", "true");
    return answer;
}

/// Turns the body, which has arrived, into the events of `wanted`.
void add_body(exchange& request, publication& wanted) {
    auto& body = request.connection->body();
    const auto* const signer = request.webhook ? &require_signature(request, body) : nullptr;
    if (signer != nullptr) name_delivery(request, *signer, wanted);
    if (wanted.wants_cloud_events || request.header("ce-specversion"))
        add_cloud_events(wanted, request.request(), std::move(body), request.here.limits);
    else
        add_events(wanted, std::move(body), request.here.limits);
    mark_multiline_text(wanted);
    // A request that also has a token has the rights of that token.
    if (signer != nullptr && !request.rights.allowed())
        require_permissions(*signer, wanted.request);
}

} // namespace

answer_t publish_events(exchange& request) {
    auto wanted = read_publication(request.request(), request.query, request.names[0]);
    const auto bytes_max = longest_body(wanted, request.here.limits);
    // Most come with their head.
    const bool has_arrived = request.connection->take_arrived_body(bytes_max);
    meter_publish(request);
    if (!has_arrived) co_await read_body(request, bytes_max);
    add_body(request, wanted);
    wanted.request.expected_head = wanted.condition.head;
    if (!wanted.condition.is_settled())
        wanted.request.expected_head =
            co_await choose_expected_head(request, std::move(wanted.condition));
    const publish_form form(wanted.request);
    if (const auto refusal = judge_by_schema(request.here, wanted.request, wanted.last_lines)) {
        const auto earlier = co_await replay_or_refuse(request.here, wanted.request, *refusal);
        co_return published(request.names[0], form, earlier);
    }
    const auto outcome = co_await request.here.publishes.publish(std::move(wanted.request));
    co_return published(request.names[0], form, outcome);
}

} // namespace streamld::api
