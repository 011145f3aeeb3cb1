#include "api/admission.hpp"

#include "api/http/problem.hpp"
#include "support/gateway/arrived_request.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>
#include <string>
#include <string_view>

using streamld::api::problem;
using streamld::api::representation;
using streamld::tests::arrived_request;

namespace {

/// The slug of why a request is not admitted, or empty.
std::string refusal_of(arrived_request& arrived) {
    try {
        arrived.admit();
    } catch (const problem& refused) {
        return std::string(refused.slug());
    }
    return {};
}

std::string refusal_of(std::string_view line, std::string_view extra = {}) {
    arrived_request arrived(line, extra);
    return refusal_of(arrived);
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_admission)

BOOST_AUTO_TEST_CASE(an_admitted_request_is_ready_for_its_handler) {
    arrived_request arrived("HEAD /streams/a%2Fb/events?after=4&utm_source=x");

    arrived.admit();

    BOOST_TEST(arrived.request.pattern == "/streams/{s}/events");
    BOOST_TEST(arrived.request.method == "GET");
    BOOST_TEST(arrived.request.is_head);
    BOOST_TEST(arrived.request.names.front() == "a/b");
    BOOST_TEST(*arrived.request.query.find("after") == "4");
}

BOOST_AUTO_TEST_CASE(accept_chooses_from_what_the_path_can_answer_with) {
    arrived_request events("GET /streams/a/events", "Accept: text/event-stream\r\n");
    arrived_request event("GET /streams/a/events/1", "Accept: text/event-stream\r\n");
    arrived_request silent("GET /events?stream=a");

    BOOST_TEST(refusal_of(events) == "");
    BOOST_TEST(refusal_of(event) == ""); // Its handler knows what to say of it.
    BOOST_TEST(refusal_of(silent) == "");

    BOOST_TEST(events.request.is_event_stream());
    BOOST_TEST(!event.request.accepted.has_value());
    BOOST_TEST(silent.request.is_event_stream());
}

BOOST_AUTO_TEST_CASE(options_is_answered_without_a_handler) {
    arrived_request path("OPTIONS /streams/a/events");
    arrived_request server("OPTIONS *");

    const auto of_path = path.answer_options();
    const auto of_server = server.answer_options();

    BOOST_TEST(of_path.headers.find("POST") != std::string::npos);
    BOOST_TEST(of_server.status == 204);
}

BOOST_AUTO_TEST_CASE(what_the_table_does_not_have_is_refused) {
    BOOST_TEST(refusal_of("GET /nowhere") == "unknown-path");
    BOOST_TEST(refusal_of("PATCH /streams/a") == "method-not-allowed");
    BOOST_TEST(refusal_of("GET /streams?colour=red") == "invalid-parameter");
}

BOOST_AUTO_TEST_CASE(a_page_of_another_origin_is_refused) {
    const std::string_view elsewhere = "Origin: https://elsewhere.example\r\n";

    BOOST_TEST(refusal_of("GET /streams", elsewhere) == "forbidden");
    BOOST_TEST(refusal_of("GET /healthz", elsewhere) == "");
}

// Else the page would not hear why its request is refused.
BOOST_AUTO_TEST_CASE(a_preflight_is_answered_for_a_path_that_does_not_exist_too) {
    arrived_request arrived(
        "OPTIONS /nowhere",
        "Origin: https://app.example\r\nAccess-Control-Request-Method: PATCH\r\n"
    );
    arrived.limits.allowed_origins = {"https://app.example"};

    const auto answer = arrived.answer_options();

    BOOST_TEST(answer.status == 204);
    BOOST_TEST(answer.headers.find("Access-Control-Allow-Headers") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_head_that_could_not_be_read_still_tells_its_origin) {
    streamld::api::settings limits;
    limits.allowed_origins = {"https://app.example"};
    const auto has_cors = [&limits](std::string_view head) {
        return !streamld::api::cors_of_unread(head, limits).empty();
    };

    BOOST_TEST(has_cors("GET / HTTP/9\r\nHost h\r\norigin:https://app.example \r\nX: cut"));
    BOOST_TEST(!has_cors("GET / HTTP/9\r\nOrigin: https://other.example\r\n"));
    BOOST_TEST(!has_cors("GET /?Origin:https://app.example HTTP/1.1"));
    BOOST_TEST(!has_cors(""));
}

BOOST_AUTO_TEST_CASE(a_right_is_asked_for_where_there_are_tokens) {
    const streamld::tests::temp_dir folder;
    std::ofstream{folder.file("tokens")} << "reader-token-0001 {\"subscribe\":[\"a\"]}\n";
    streamld::auth::settings files;
    files.tokens = folder.file("tokens");
    const std::string_view token = "Authorization: Bearer reader-token-0001\r\n";

    arrived_request silent("GET /streams/a", "", files);
    arrived_request known("GET /streams/a", token, files);
    arrived_request other_stream("GET /streams/b", token, files);

    BOOST_TEST(refusal_of(silent) == "unauthorized");
    BOOST_TEST(refusal_of(known) == "");
    BOOST_TEST(refusal_of(other_stream) == "forbidden");
}

BOOST_AUTO_TEST_CASE(beyond_the_limit_of_connections_only_probes_are_answered) {
    arrived_request list("GET /streams");
    arrived_request probe("GET /readyz");
    list.request.is_surplus = true;
    probe.request.is_surplus = true;

    BOOST_TEST(refusal_of(list) == "too-many-requests");
    BOOST_TEST(refusal_of(probe) == "");
}

BOOST_AUTO_TEST_CASE(a_shortage_of_memory_refuses_only_readers_even_if_it_has_just_ended) {
    arrived_request publish("POST /streams/a/events");
    arrived_request read("GET /streams/a/events");
    publish.request.is_surplus = publish.request.is_short_of_memory = true;
    read.request.is_surplus = read.request.is_short_of_memory = true;

    BOOST_TEST(refusal_of(publish) == "");
    BOOST_TEST(refusal_of(read) == "too-many-requests");
}

BOOST_AUTO_TEST_CASE(a_draining_gateway_takes_no_new_work_but_can_be_read) {
    arrived_request publish("POST /streams/a/events");
    arrived_request read("GET /streams/a/events");
    publish.is_draining = true;
    read.is_draining = true;

    BOOST_TEST(refusal_of(publish) == "shutting-down");
    BOOST_TEST(refusal_of(read) == "");
}

BOOST_AUTO_TEST_SUITE_END()
