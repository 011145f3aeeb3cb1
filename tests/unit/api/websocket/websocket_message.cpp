#include "api/websocket/websocket_message.hpp"

#include "api/http/problem.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

using streamld::api::own_names;
using streamld::api::problem;
using streamld::api::websocket_message;
using streamld::store::start_kind;

namespace {

const own_names here{"127.0.0.1:8080", ""};
constexpr std::size_t payload_max = 64;

/// The slug of the problem that `act` throws, or empty.
template <class Act>
std::string refusal_of(Act act) {
    try {
        act();
    } catch (const problem& refused) {
        return std::string{refused.slug()};
    }
    return {};
}

std::string subscribe_refusal(const std::string& text) {
    return refusal_of([&] { (void)websocket_message{text}.to_subscribe_request(here); });
}

std::string publish_refusal(const std::string& text) {
    return refusal_of([&] { (void)websocket_message{text}.to_append_request(here, payload_max); });
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_websocket_websocket_message)

BOOST_AUTO_TEST_CASE(a_subscription_may_leave_its_type_out) {
    const websocket_message message{R"({"stream":"orders","after":41,"key":"k","ref":1.50})"};

    const auto asked = message.to_subscribe_request(here);

    BOOST_TEST(message.type() == "SubscriptionRequest");
    BOOST_TEST(asked.stream == "orders");
    BOOST_TEST((asked.start.kind == start_kind::after));
    BOOST_TEST(asked.start.value == 41);
    BOOST_TEST(asked.view.only_key() == "k");
    BOOST_TEST(message.ref_json() == "1.50"); // As it was spelled.
}

BOOST_AUTO_TEST_CASE(a_stream_may_be_named_by_this_server_s_url) {
    const websocket_message message{R"({"stream":"ws://127.0.0.1:8080/streams/a%2Fb"})"};

    BOOST_TEST(message.to_subscribe_request(here).stream == "a/b");
}

BOOST_AUTO_TEST_CASE(what_is_no_object_is_refused) {
    for (const char* text :
         {"",
          "[]",
          "1",
          "null",
          "{\"a\":1}{",
          "[{},{}]",
          "[1]",
          "{\"stream\":\"a\",\"stream\":\"b\"}",
          "{\"stream\":\"a\",\"ref\":true}",
          "{\"stream\":\"a\",\"ref\":null}"})
        BOOST_TEST(refusal_of([&] { (void)websocket_message{text}; }) == "invalid-request", text);
}

BOOST_AUTO_TEST_CASE(a_subscription_may_be_written_as_json_ld) {
    // A prefix, whole IRIs, the specification's own example, aliases, and the expanded form.
    for (const char* text :
         {R"({"@type":"streamld:SubscriptionRequest","stream":{"@id":"http://127.0.0.1:8080/streams/a"},"after":5})",
          R"({"@type":"https://openfaster.org/streamld#SubscriptionRequest","streamld:stream":"a","streamld:after":5})",
          R"({"@context":{"streamld":"https://openfaster.org/streamld#","stream":{"@id":"streamld:stream","@type":"@id"},"after":{"@id":"streamld:after","@type":"xsd:integer"},"xsd":"http://www.w3.org/2001/XMLSchema#"},"@type":"streamld:SubscriptionRequest","stream":"http://127.0.0.1:8080/streams/a","after":5})",
          R"({"@context":["http://127.0.0.1:8080/streamld/context.jsonld",{"s":"https://openfaster.org/streamld#","type":"@type","id":"@id","here":"http://127.0.0.1:8080/streams/"}],"type":["https://www.w3.org/ns/activitystreams#Follow","s:SubscriptionRequest"],"s:stream":{"id":"here:a"},"s:after":{"@value":5}})",
          R"([{"@type":["https://openfaster.org/streamld#SubscriptionRequest"],"https://openfaster.org/streamld#stream":[{"@id":"http://127.0.0.1:8080/streams/a"}],"https://openfaster.org/streamld#after":[{"@type":"http://www.w3.org/2001/XMLSchema#integer","@value":5}]}])"}) {
        const websocket_message message{text};

        const auto asked = message.to_subscribe_request(here);

        BOOST_TEST(message.type() == "SubscriptionRequest", text);
        BOOST_TEST(asked.stream == "a", text);
        BOOST_TEST(asked.start.value == 5, text);
    }
}

BOOST_AUTO_TEST_CASE(to_close_a_stream_no_payload_is_needed) {
    const websocket_message alone{R"({"@type":"Publish","stream":"s","close":true})"};
    const websocket_message last{R"({"@type":"Publish","stream":"s","close":true,"payload":1})"};

    BOOST_TEST(alone.to_append_request(here, payload_max).closes);
    BOOST_TEST(alone.to_append_request(here, payload_max).events.empty());
    BOOST_TEST(last.to_append_request(here, payload_max).closes);
    BOOST_TEST(last.to_append_request(here, payload_max).events.size() == 1U);
    for (const char* text :
         {R"({"@type":"Publish","stream":"s"})",
          R"({"@type":"Publish","stream":"s","close":false})",
          R"({"@type":"Publish","stream":"s","close":1,"payload":1})",
          R"({"@type":"Publish","stream":"s","close":true,"key":"k"})"})
        BOOST_TEST(publish_refusal(text) == "invalid-parameter", text);
}

BOOST_AUTO_TEST_CASE(json_ld_leaves_a_payload_and_other_names_alone) {
    const websocket_message publish{
        R"({"@context":{"x":"urn:x"},"@type":"streamld:Publish","stream":"t:s","payload":{"@value":[1]}})"};

    const auto request = publish.to_append_request(here, payload_max);

    BOOST_TEST(request.events.front().payload == R"({"@value":[1]})");
    BOOST_TEST(request.stream == "t:s");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","x:after":5})") == "invalid-parameter");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","streamld:stream":"t"})") == "invalid-request");
    // A context that goes in a circle ends all the same.
    BOOST_TEST(
        subscribe_refusal(R"({"@context":{"a":"b:x","b":"a:y"},"stream":"s","a:c":1})") ==
        "invalid-parameter"
    );
}

BOOST_AUTO_TEST_CASE(a_ping_is_known_however_it_is_written) {
    for (const char* text : {"ping", "PING\n", "\"ping\"", " heartbeat "})
        BOOST_TEST(refusal_of([&] { (void)websocket_message{text}; }) == "invalid-request", text);
    for (const char* text :
         {R"({"type":"ping"})", R"({"@type":"Ping","ref":1})", R"({"op":"ping"})"})
        BOOST_TEST(websocket_message{text}.is_ping(), text);
    BOOST_TEST(!websocket_message{R"({"@type":"Publish","stream":"a","payload":"ping"})"}.is_ping()
    );
}

BOOST_AUTO_TEST_CASE(cursors_are_integer_literals) {
    for (const char* after : {"-1", "1.0", "1e3", "\"5\"", "null", "true", "9007199254740992"})
        BOOST_TEST(
            subscribe_refusal(std::string{R"({"stream":"s","after":)"} + after + "}") ==
                "invalid-cursor",
            after
        );
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","after":9007199254740991})") == "");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","last":-1})") == "invalid-parameter");
}

BOOST_AUTO_TEST_CASE(a_typo_or_a_contradiction_does_not_mean_from_now) {
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","afer":5})") == "invalid-parameter");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","after":5,"last":1})") == "invalid-parameter");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","from":"start"})") == "invalid-parameter");
    BOOST_TEST(subscribe_refusal(R"({"stream":"s","key":""})") == "invalid-name");
    BOOST_TEST(subscribe_refusal(R"({"stream":""})") == "invalid-name");
    BOOST_TEST(subscribe_refusal(R"({"after":5})") == "invalid-parameter");
    // Members of JSON-LD are no typos.
    BOOST_TEST(subscribe_refusal(R"({"@context":"x","@id":"y","stream":"s"})") == "");
}

BOOST_AUTO_TEST_CASE(a_published_payload_keeps_its_bytes) {
    const websocket_message message{
        R"({"@type":"Publish","stream":"s","payload": { "n" : 1.0e+400, "n":"\u00e9" } ,"key":"k","isSnapshot":true,"contentType":"Application/LD+JSON; charset=utf-8","idempotencyKey":"t-1"})"};

    const auto request = message.to_append_request(here, payload_max);

    BOOST_TEST(request.events.front().payload == R"({ "n" : 1.0e+400, "n":"\u00e9" })");
    BOOST_TEST(request.events.front().key.value() == "k");
    BOOST_TEST(request.events.front().is_snapshot);
    BOOST_TEST(request.content_type == "application/ld+json");
    BOOST_TEST(request.idempotency_key == "t-1");
}

BOOST_AUTO_TEST_CASE(a_publish_that_is_not_one_is_refused_by_name) {
    BOOST_TEST(publish_refusal(R"({"@type":"Publish","stream":"s"})") == "invalid-parameter");
    BOOST_TEST(
        publish_refusal(R"({"@type":"Publish","stream":"s","payload":1,"isSnapshot":"yes"})") ==
        "invalid-parameter"
    );
    for (const std::string type : {"text/plain", "+json", "application/json; charset=latin1"})
        BOOST_TEST(
            publish_refusal(
                R"({"@type":"Publish","stream":"s","payload":1,"contentType":")" + type + "\"}"
            ) == "unsupported-media-type"
        );
    BOOST_TEST(
        publish_refusal(
            R"({"@type":"Publish","stream":"s","payload":")" + std::string(payload_max, 'x') + "\"}"
        ) == "payload-too-large"
    );
    BOOST_TEST(
        publish_refusal(R"({"@type":"Publish","stream":"s","payload":1,"snapshot":true})") ==
        "invalid-parameter"
    );
}

BOOST_AUTO_TEST_SUITE_END()
