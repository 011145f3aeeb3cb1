// POST /streams/{s}/events: one event, or a batch as NDJSON, or the end of the stream, or both. The
// headers are judged before the body is read.

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/route.hpp"
#include "api/publish/abandonment.hpp"
#include "api/publish/batch_size.hpp"
#include "api/publish/cloud_binding.hpp"
#include "api/publish/event_broker.hpp"
#include "api/publish/publication.hpp"
#include "api/publish/streaming_publish.hpp"
#include "api/publish/webhook.hpp"
#include "api/publish/write_admission.hpp"
#include "base/concat.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"

namespace streamld::api {

namespace {

/// What the answer depends on, besides the outcome.
struct publish_form {
    publish_form(const store::append_request& request, const net::request& head)
        : is_batch(request.is_batch), closes(request.closes), has_events(!request.events.empty()),
          omits_body(prefers_reply(head)) {}

    bool is_batch;
    bool closes;
    bool has_events;
    bool omits_body;
    bool is_abandoned = false; // The request came too late to close the stream as complete.
};

net::response replayed_without_body() {
    net::response answer(202);
    answer.set("Idempotency-Replayed", "true");
    return answer;
}

/// The most frequent response, which is therefore built from constant pieces.
[[gnu::flatten]] net::response
published_event(const std::string& stream, store::offset_t offset, bool closes) {
    const decimal sequence(offset);
    const std::string segment = percent_encode(stream);
    // A name that needs no percent-encoding needs no JSON escapes either.
    std::string quoted;
    if (segment.size() != stream.size()) append_json_string(quoted, stream);
    const std::string_view name =
        quoted.empty() ? stream : std::string_view(quoted).substr(1, quoted.size() - 2);
    const std::string_view closed = closes ? R"(,"closed":true)" : std::string_view();
    net::response answer(201);
    answer.headers =
        concat(json_headers(), "Location: /streams/", segment, "/events/", sequence, "\r\n");
    answer.body = concat(R"({"stream":")", name, R"(","sequence":)", sequence, closed, "}\n");
    return answer;
}

net::response published_batch_or_close(
    const std::string& stream, publish_form form, const store::append_outcome& outcome
) {
    auto answer = json_answer(form.has_events ? 201 : 200);
    json_object body(answer.body);
    body.text("stream", stream);
    if (form.has_events)
        body.number("first", outcome.first).number("last", outcome.last);
    else
        body.number("head", outcome.last);
    if (form.closes) body.boolean("closed", true);
    if (form.is_abandoned) body.text("reason", "abandoned");
    body.close();
    return answer;
}

net::response
published(const std::string& stream, publish_form form, const store::append_outcome& outcome) {
    auto answer = form.omits_body ? net::response(202)
                  : form.has_events && !form.is_batch
                      ? published_event(stream, outcome.first, form.closes)
                      : published_batch_or_close(stream, form, outcome);
    if (outcome.replayed) answer.set("Idempotency-Replayed", "true");
    return answer;
}

/// Turns the body, which has arrived, into the events of `wanted`. `signer` may be null.
void add_body(exchange& request, const auth::webhook_secret* signer, publication& wanted) {
    auto& body = request.http->body();
    const std::size_t body_bytes = body.size();
    const std::size_t key_bytes =
        (wanted.key ? wanted.key->size() : 0) + (wanted.on_expiry ? wanted.on_expiry->size() : 0);
    parse_within_memory(request, body_bytes, key_bytes, [&](const settings& limits) {
        if (wanted.wants_cloud_events || request.header("ce-specversion"))
            add_cloud_events(wanted, request.request(), std::move(body), limits);
        else
            add_events(wanted, std::move(body), limits);
    });
    if (wanted.on_expiry) add_on_expiry(wanted, body_bytes, request.shard.settings);
    count_event_memory(request, wanted.request.events.size(), key_bytes);
    mark_multiline_text(wanted);
    // A request that also has a token has the rights of that token.
    if (signer == nullptr || request.rights.allowed()) return;
    require_permissions(*signer, wanted.request);
    request.rights = access(); // The signature authorizes exactly this publish.
}

answer_t publish_whole_body(exchange& request) {
    auto wanted = read_publication(request.request(), request.query, request.names[0]);
    const auto bytes_max = longest_body(wanted, request.shard.settings);
    if (!take_publish_body(request, bytes_max)) co_await read_body(request, bytes_max);
    const auth::webhook_secret* signer = nullptr;
    bool may_retry_differ = false;
    if (request.webhook) {
        const std::string_view body = request.http->body();
        signer = &require_signature(request, body);
        if (auto answer = answer_challenge(*signer->scheme, body)) co_return answer;
        const bool has_id = name_delivery(request, *signer->scheme, body, wanted);
        may_retry_differ = has_id && signer->scheme->may_retry_differ;
    }
    add_body(request, signer, wanted);
    publish_form form(wanted.request, request.request());
    wanted.request.expected_head = wanted.condition.head;
    if (!wanted.condition.is_settled())
        wanted.request.expected_head =
            co_await choose_expected_head(request, std::move(wanted.condition));
    write_admission admission(request);
    std::unique_ptr<problem> refusal;
    try {
        auto publishing = admission.publish(std::move(wanted.request), wanted.last_lines);
        const auto outcome = co_await std::move(publishing);
        if (!form.has_events) form.is_abandoned = co_await is_abandoned(request);
        co_return published(request.names[0], form, outcome);
    } catch (const store::error& fault) {
        // The delivery is stored already, and an error would only make the sender retry for days.
        if (may_retry_differ && fault.which() == store::errc::idempotency_conflict)
            co_return replayed_without_body();
        if (fault.which() != store::errc::stream_closed) throw;
        refusal = std::make_unique<problem>(fault);
    }
    co_await explain_closed_stream(request, *refusal);
    throw problem(*refusal);
}

answer_t publish_body(exchange& request) {
    return is_streaming_publish(request) ? publish_streaming(request) : publish_whole_body(request);
}

[[gnu::noinline]] answer_t publish_with_status_200(exchange& request) {
    auto answer = co_await publish_body(request);
    if (answer && answer->status < 300) answer->status = 200;
    co_return answer;
}

answer_t publish_events(exchange& request) {
    if (!request.query.empty() && wants_status_200(request.query))
        return publish_with_status_200(request);
    return publish_body(request);
}

} // namespace

route_list publish_routes() {
    return {
        route("POST", "/streams/{s}/events", right::publish, publish_events)
            .with_query(
                {"key",
                 "snapshot",
                 "close",
                 "tombstone",
                 "cloudevents",
                 "ttl",
                 "on-expiry",
                 "each",
                 "status"}
            )
            .with(trait::accepts_webhooks)
            .with(trait::accepts_streaming_put),
    };
}

} // namespace streamld::api
