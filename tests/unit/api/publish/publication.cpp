#include "api/publish/publication.hpp"

#include "api/http/problem.hpp"

#include <boost/test/unit_test.hpp>

#include <functional>
#include <string>
#include <utility>
#include <vector>

using streamld::api::add_events;
using streamld::api::body_kind;
using streamld::api::parameters;
using streamld::api::problem;
using streamld::api::publication;
using streamld::api::read_idempotency_key;
using streamld::api::read_lines;
using streamld::api::read_publication;
using streamld::net::header_field;

namespace {

/// "slug detail" of what it throws, or "".
std::string fault_of(const std::function<void()>& act) {
    try {
        act();
    } catch (const problem& fault) {
        return std::string(fault.slug()) + ' ' + fault.detail();
    }
    return {};
}

using headers = std::vector<header_field>;

publication read(headers sent, std::string_view query = {}) {
    static constexpr std::string_view known[] = {"key", "snapshot", "close"};
    streamld::net::request head;
    head.headers = std::move(sent);
    return read_publication(head, parameters(query, known), "s");
}

std::string head_fault(headers sent, std::string_view query = {}) {
    return fault_of([&] { static_cast<void>(read(std::move(sent), query)); });
}

publication of_type(std::string_view content_type) {
    return read({{"Content-Type", content_type}});
}

streamld::api::settings small_limits() {
    streamld::api::settings limits;
    limits.payload_bytes_max = 100;
    limits.batch_events_max = 3;
    return limits;
}

constexpr std::string_view form_type = "application/x-www-form-urlencoded";

publication published(std::string body, std::string_view type = form_type) {
    auto wanted = of_type(type);
    add_events(wanted, std::move(body), small_limits());
    return wanted;
}

std::string publish_fault(const std::string& body, std::string_view type = form_type) {
    return fault_of([&] { static_cast<void>(published(body, type)); });
}

auto lines(std::string_view body, body_kind kind = body_kind::lines) {
    const auto limits = small_limits();
    publication wanted;
    wanted.body = kind;
    wanted.key = "k";
    wanted.is_snapshot = true;
    return read_lines(body, wanted, limits);
}

std::string lines_fault(std::string_view body, body_kind kind = body_kind::lines) {
    return fault_of([=] { static_cast<void>(lines(body, kind)); });
}

std::string envelope_fault(std::string_view body) {
    return lines_fault(body, body_kind::envelope_lines);
}

bool is_about(const std::string& fault, std::string_view slug, std::string_view words) {
    return fault.starts_with(slug) && fault.find(words) != std::string::npos;
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_publish_publication)

BOOST_AUTO_TEST_CASE(json_is_kept_without_parameters_and_is_the_default) {
    BOOST_TEST(read({}).request.content_type == "application/json");
    BOOST_TEST(
        of_type("Application/JSON;charset=UTF-8").request.content_type == "application/json"
    );
    BOOST_TEST(
        of_type("application/Problem+json").request.content_type == "application/problem+json"
    );
    BOOST_TEST(of_type("text/json").request.content_type == "application/json");
    BOOST_TEST(of_type("text/plain").request.content_type == "text/plain");
}

BOOST_AUTO_TEST_CASE(to_close_a_stream_no_event_is_needed) {
    for (const std::string_view type : {"", "application/json", "application/x-ndjson"}) {
        auto wanted = read({{"Content-Type", type}}, "close=true");
        add_events(wanted, {}, small_limits());
        BOOST_TEST(wanted.request.closes, type);
        BOOST_TEST(wanted.request.events.empty(), type);
    }
    auto with_event = read({}, "close=true&key=k");
    add_events(with_event, "1", small_limits());
    BOOST_TEST(with_event.request.closes);
    BOOST_TEST(with_event.request.events.size() == 1U);
}

BOOST_AUTO_TEST_CASE(what_is_an_event_s_needs_one) {
    for (const std::string_view query : {"close=true&key=k", "close=true&snapshot=true"})
        BOOST_TEST(
            is_about(
                fault_of([query] {
                    auto wanted = read({}, query);
                    add_events(wanted, {}, small_limits());
                }),
                "invalid-parameter",
                "the body is empty"
            ),
            query
        );
    BOOST_TEST(is_about(publish_fault(""), "invalid-payload", "empty"));
}

BOOST_AUTO_TEST_CASE(forms_and_lines_are_told_apart) {
    const auto form = of_type("application/x-www-form-urlencoded");
    const auto batch = of_type("application/x-ndjson");
    const auto envelopes = of_type("application/x-ndjson; profile=\"envelope\"");

    BOOST_TEST((form.body == body_kind::form));
    BOOST_TEST(form.request.content_type == "application/json");
    BOOST_TEST(!form.request.is_batch);
    BOOST_TEST((batch.body == body_kind::lines));
    BOOST_TEST(batch.request.is_batch);
    BOOST_TEST((envelopes.body == body_kind::envelope_lines));
    BOOST_TEST(envelopes.request.is_batch);
}

BOOST_AUTO_TEST_CASE(ndjson_has_several_names) {
    for (const auto* type :
         {"application/ndjson",
          "application/jsonl",
          "application/x-jsonlines",
          "text/x-ndjson; charset=utf-8",
          "Application/JSONL; profile=envelope"})
        BOOST_TEST(of_type(type).request.is_batch, type);
    BOOST_TEST(!of_type("image/jsonl").request.is_batch);
}

BOOST_AUTO_TEST_CASE(text_that_is_an_object_or_array_is_json) {
    for (const auto* json : {"{\"a\":1}", " [1] ", "\xEF\xBB\xBF{}"})
        BOOST_TEST(published(json, "text/plain").request.content_type == "application/json", json);
    BOOST_TEST(published("\xEF\xBB\xBF{}", "text/plain").request.events[0].payload == "{}");
    for (const auto* text :
         {"1", "\"a\"", "null", "{a}", "[info] started", "{}\n{}", "\xEF\xBB\xBFhi"}) {
        const auto kept = published(text, "text/plain");
        BOOST_TEST(kept.request.content_type == "text/plain", text);
        BOOST_TEST(kept.request.events[0].payload == text);
    }
}

BOOST_AUTO_TEST_CASE(a_byte_order_mark_is_no_part_of_json_and_stays_in_bytes) {
    BOOST_TEST(published("\xEF\xBB\xBF{}", "").request.events[0].payload == "{}");
    BOOST_TEST(published("\xEF\xBB\xBF,", "text/csv").request.events[0].payload == "\xEF\xBB\xBF,");
}

BOOST_AUTO_TEST_CASE(a_form_lends_its_only_field_payload) {
    const auto form = published("payload=%7B%22a%22%3A%22b+c%22%7D");
    BOOST_TEST(form.request.events[0].payload == "{\"a\":\"b c\"}");
    BOOST_TEST(form.request.content_type == "application/json");
    BOOST_TEST(
        published("{\"payload\":\"a=b&c\"}").request.events[0].payload == "{\"payload\":\"a=b&c\"}"
    );

    for (const auto* body : {"payload=%7B%7D&token", "payload=%7B", "YQ==", "payload={%"})
        BOOST_TEST(
            is_about(publish_fault(body), "unsupported-media-type", "field is `payload`"), body
        );
    BOOST_TEST(publish_fault("payload=%22" + std::string(100, 'x') + "%22")
                   .starts_with("payload-too-large"));
}

BOOST_AUTO_TEST_CASE(json_that_is_spoilt_is_refused_with_its_cure) {
    const auto fault = publish_fault("{\"a\":1,}", "application/json");

    BOOST_TEST(is_about(fault, "invalid-payload", "trailing comma"));
    BOOST_TEST(is_about(publish_fault("{\"a\":1,}"), "unsupported-media-type", "trailing comma"));
}

BOOST_AUTO_TEST_CASE(what_cannot_be_kept_as_sent_is_unsupported) {
    for (const auto* type :
         {"json",
          "application/json; charset=utf-16",
          "application/x-ndjson; profile=other",
          "multipart/form-data; boundary=x"})
        BOOST_TEST(
            head_fault({{"Content-Type", type}}).starts_with("unsupported-media-type"), type
        );
    BOOST_TEST(head_fault({{"Content-Encoding", "gzip"}}).starts_with("unsupported-media-type"));
    BOOST_TEST(head_fault({{"Content-Encoding", "identity"}}) == "");
}

BOOST_AUTO_TEST_CASE(a_header_is_sent_once_unless_it_is_a_list) {
    const header_field key{"StreamLD-Key", "k"};
    const header_field match{"If-Match", "\"1\""};
    const header_field type{"Content-Type", "text/plain"};

    BOOST_TEST(head_fault({match, match}) == "");
    BOOST_TEST(head_fault({key, key}).starts_with("invalid-parameter"));
    BOOST_TEST(head_fault({type, type}).starts_with("unsupported-media-type"));
}

BOOST_AUTO_TEST_CASE(a_key_comes_from_header_or_query_and_they_agree) {
    BOOST_TEST(!read({}).key.has_value());
    BOOST_TEST(read({{"StreamLD-Key", "k"}}, "key=k").key.value() == "k");
    BOOST_TEST(head_fault({{"StreamLD-Key", "other"}}, "key=k").starts_with("invalid-parameter"));
    BOOST_TEST(head_fault({}, "key=").starts_with("invalid-name"));
    BOOST_TEST(head_fault({{"StreamLD-Key", "\xff"}}).starts_with("invalid-name"));
}

BOOST_AUTO_TEST_CASE(an_idempotency_key_is_visible_and_short) {
    BOOST_TEST(read_idempotency_key({}).empty());
    BOOST_TEST(read_idempotency_key("a-1") == "a-1");
    for (const std::string& bad :
         {std::string{}, std::string("a b"), std::string("\xc3\xa9"), std::string(513, 'x')})
        BOOST_TEST(!fault_of([&] { static_cast<void>(read_idempotency_key(bad)); }).empty());
}

BOOST_AUTO_TEST_CASE(empty_lines_are_skipped_and_bytes_kept) {
    const auto events = lines("\n{\"a\": 1.0}\r\n\r\n  \n[1,\t2]");

    BOOST_REQUIRE_EQUAL(events.size(), 2U);
    BOOST_TEST(events[0].payload == "{\"a\": 1.0}");
    BOOST_TEST(events[1].payload == "[1,\t2]");
    BOOST_TEST(events[1].key.value() == "k");
    BOOST_TEST(events[1].is_snapshot);
    BOOST_TEST(events[1].is_checked);
}

BOOST_AUTO_TEST_CASE(a_bad_line_is_named_by_its_number) {
    BOOST_TEST(is_about(lines_fault("1\n\n{]\n"), "invalid-payload", "line 3"));
    BOOST_TEST(is_about(lines_fault("1\n2\n3\n4\n"), "payload-too-large", "line 4"));
    BOOST_TEST(
        is_about(lines_fault('"' + std::string(100, 'x') + "\"\n"), "payload-too-large", "line 1")
    );
    BOOST_TEST(is_about(lines_fault("\n \r\n"), "invalid-payload", "no event"));
}

BOOST_AUTO_TEST_CASE(byte_order_marks_before_lines_change_nothing) {
    const auto events = lines("\xEF\xBB\xBF[1]\r\n\xEF\xBB\xBF[2]\r\n");

    BOOST_REQUIRE_EQUAL(events.size(), 2U);
    BOOST_TEST(events[0].payload == "[1]");
    BOOST_TEST(events[1].payload == "[2]");
}

BOOST_AUTO_TEST_CASE(one_document_is_no_batch) {
    for (const auto* document :
         {"[{\"a\":1},{\"a\":2}]",
          "[\n  {\"a\":1}\n]\n",
          "{\n  \"a\": 1\n}",
          "\xEF\xBB\xBF[\n1\n]"})
        BOOST_TEST(is_about(lines_fault(document), "invalid-payload", "jq"), document);

    // Lists are events like others, also alone where a program names its publish.
    BOOST_TEST(lines("[{\"a\":1}]\n[{\"a\":2}]").size() == 2U);
    BOOST_TEST(lines("[1,2]").size() == 1U);
    auto named = read({{"Content-Type", "application/x-ndjson"}, {"Idempotency-Key", "k"}});
    BOOST_TEST(read_lines("[{\"a\":1}]", named, small_limits()).size() == 1U);
}

BOOST_AUTO_TEST_CASE(an_envelope_lends_its_payload_byte_for_byte) {
    const auto events = lines(
        " { \"key\" : \"\\u00fc\" , \"payload\" :  {\"n\":1.00, \"n\":2,\"s\":\"}\\\"\"}  "
        ",\"isSnapshot\":false}\n"
        "{\"payload\":null}",
        body_kind::envelope_lines
    );

    BOOST_REQUIRE_EQUAL(events.size(), 2U);
    BOOST_TEST(events[0].payload == "{\"n\":1.00, \"n\":2,\"s\":\"}\\\"\"}");
    BOOST_TEST(events[0].key.value() == "ü");
    BOOST_TEST(!events[0].is_snapshot);
    BOOST_TEST(events[1].payload == "null");
    BOOST_TEST(events[1].key.value() == "k");
    BOOST_TEST(events[1].is_snapshot);
}

BOOST_AUTO_TEST_CASE(an_envelope_has_no_other_members) {
    BOOST_TEST(
        is_about(envelope_fault("{\"payload\":1,\"keys\":\"x\"}"), "invalid-payload", "`keys`")
    );
    BOOST_TEST(is_about(
        envelope_fault("{\"payload\":1,\"payload\":2}"), "invalid-payload", "more than once"
    ));
    BOOST_TEST(is_about(envelope_fault("{\"key\":\"x\"}"), "invalid-payload", "missing"));
    BOOST_TEST(is_about(envelope_fault("[1]"), "invalid-payload", "line 1"));
    BOOST_TEST(is_about(envelope_fault("{\"payload\":1,\"key\":7}"), "invalid-payload", "string"));
    BOOST_TEST(is_about(envelope_fault("{\"payload\":1,\"key\":\"\"}"), "invalid-name", "line 1"));
    BOOST_TEST(is_about(
        envelope_fault("{\"payload\":1,\"isSnapshot\":1}"), "invalid-payload", "isSnapshot"
    ));
}

BOOST_AUTO_TEST_SUITE_END()
