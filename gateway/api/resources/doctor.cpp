// GET /doctor/echo and /doctor/stream: what `streamld doctor` measures proxies with. They tell what
// has arrived here and send events by the clock; no stream is touched, nor the store.

#include "api/exchange/answers.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "base/percent_encoding.hpp"
#include "base/utf8.hpp"
#include "delivery/sse_response.hpp"

#include <chrono>

namespace streamld::api {

namespace {

constexpr store::offset_t timed_events_max = 20;
constexpr store::offset_t silence_seconds_max = 60;

/// The ones that proxies lose. Not all of them: a page must not learn its visitor's cookies.
constexpr std::string_view echoed_headers[] = {
    "Host", "Idempotency-Key", "If-Match", "Last-Event-ID"};

store::offset_t read_bounded_count(
    const parameters& query, std::string_view name, store::offset_t usual, store::offset_t most
) {
    const std::string* const text = query.find(name);
    if (text == nullptr) return usual;
    const auto count = parse_offset(*text);
    if (!count || *count > most)
        throw problem(
            kind::invalid_parameter,
            std::string{name} + " must be a number from 0 to " + std::to_string(most)
        );
    return *count;
}

answer_t echo_request(exchange& request) {
    std::string headers;
    json_object arrived(headers);
    for (const std::string_view name : echoed_headers)
        if (const auto value = request.header(name))
            arrived.text(name, replace_invalid_utf8(*value));
    // Only its scheme: what follows is a secret.
    if (const auto value = request.header("Authorization"))
        arrived.text("Authorization", replace_invalid_utf8(value->substr(0, value->find(' '))));
    // These identify the proxy. Their values are omitted, because they can name internal hosts.
    for (const std::string_view name : {"X-Forwarded-Server", "X-Real-IP"})
        if (request.header(name)) arrived.text(name, "");
    arrived.close();

    net::response answer;
    answer.set("Content-Type", "application/json");
    answer.set("Cache-Control", "no-store");
    json_object(answer.body)
        .number("time", present_moment())
        .number("heartbeat", request.shard.settings.heartbeat.count())
        .number("maxBody", static_cast<std::int64_t>(request.shard.settings.body_bytes_max))
        .raw("headers", headers)
        .close();
    co_return answer;
}

/// Shows what a proxy does to paths and links: the response points back to the segment as it
/// arrived.
answer_t echo_path(exchange& request) {
    const std::string text = percent_encode(request.names.front());
    auto answer = json_answer(200);
    answer.set("Link", "</doctor/path/" + text + ">; rel=\"self\"");
    answer.set("Location", "/doctor/path/" + text);
    json_object(answer.body).text("encodedText", text).close();
    co_return answer;
}

answer_t send_timed_events(exchange& request) {
    const auto events = read_bounded_count(request.query, "events", 5, timed_events_max);
    const std::chrono::seconds silence{
        read_bounded_count(request.query, "silence", 0, silence_seconds_max)};
    if (request.is_head) co_return event_stream_head();
    net::response head = event_stream_head();
    request.add_common_headers(head);
    net::http_stream& connection = *request.http;
    connection.begin_stream(std::move(head), false);

    wakeup tick{request.shard.turn};
    const watchdog::member clock{
        request.shard.watchdog, [&tick](watchdog::clock::time_point) { tick.notify(); }};
    const auto goes_on = [&request, &connection] {
        return !connection.out().is_closed() && !request.shared.is_draining &&
               !request.rights.why_ended();
    };
    for (store::offset_t n = 1; n <= events && goes_on(); ++n) {
        connection.out().push_copy("data: " + std::to_string(n) + "\n\n");
        co_await tick.wait();
    }
    const auto silent_until = watchdog::clock::now() + silence;
    while (watchdog::clock::now() < silent_until && goes_on())
        co_await tick.wait();
    // Else a stream that a proxy has cut off would look like one that has ended.
    if (goes_on()) connection.out().push_copy("event: end\ndata: \n\n");
    co_await connection.end_stream();
    co_return std::nullopt;
}

} // namespace

route_list doctor_routes() {
    return {
        route("GET", "/doctor/echo", right::monitor, echo_request),
        route("GET", "/doctor/path/{text}", right::public_, echo_path),
        route("GET", "/doctor/stream", right::monitor, send_timed_events)
            .with_query({"events", "silence"})
            .with(trait::refused_in_drain),
    };
}

} // namespace streamld::api
