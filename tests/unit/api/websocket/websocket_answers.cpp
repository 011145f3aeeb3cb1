#include "api/websocket/websocket_answers.hpp"

#include <boost/test/unit_test.hpp>

namespace api = streamld::api;

BOOST_AUTO_TEST_SUITE(api_websocket_websocket_answers)

BOOST_AUTO_TEST_CASE(every_answer_carries_the_ref_as_it_came) {
    BOOST_TEST(api::authenticated_answer("7") == R"({"@type":"Authenticated","ref":7})");
    BOOST_TEST(
        api::unsubscribed_answer("a \"b\"", R"("x")") ==
        R"({"@type":"Unsubscribed","stream":"a \"b\"","ref":"x"})"
    );
}

BOOST_AUTO_TEST_CASE(subscribed_says_where_it_begins) {
    streamld::opening found;
    found.after = 4;
    found.bounds.head = 9;
    found.bounds.epoch = "00000000000000aa";

    BOOST_TEST(
        api::subscribed_answer("s", found, "1") ==
        R"({"@type":"Subscribed","stream":"s","epoch":"00000000000000aa","after":4,"head":9,"ref":1})"
    );
}

BOOST_AUTO_TEST_CASE(a_stream_that_does_not_exist_yet_has_no_epoch) {
    const streamld::opening found;

    BOOST_TEST(
        api::subscribed_answer("s", found, "1") ==
        R"({"@type":"Subscribed","stream":"s","after":0,"head":0,"ref":1})"
    );
}

BOOST_AUTO_TEST_CASE(only_a_repeated_publish_says_that_it_is_one) {
    streamld::store::append_outcome stored;
    stored.last = 3;
    BOOST_TEST(
        api::published_answer("s", stored, false, "1") ==
        R"({"@type":"Published","stream":"s","sequence":3,"ref":1})"
    );

    stored.replayed = true;
    BOOST_TEST(
        api::published_answer("s", stored, false, "1") ==
        R"({"@type":"Published","stream":"s","sequence":3,"replayed":true,"ref":1})"
    );
}

BOOST_AUTO_TEST_CASE(a_publish_that_closed_its_stream_says_so) {
    streamld::store::append_outcome stored;
    stored.last = 3;

    BOOST_TEST(
        api::published_answer("s", stored, true, "1") ==
        R"({"@type":"Published","stream":"s","sequence":3,"closed":true,"ref":1})"
    );
}

BOOST_AUTO_TEST_CASE(offset_saved_gives_the_stored_offset) {
    streamld::store::save_outcome saved;
    saved.offset = 12;

    BOOST_TEST(
        api::offset_saved_answer("s", "c", saved, "1") ==
        R"({"@type":"OffsetSaved","stream":"s","consumer":"c","offset":12,"advanced":false,"ref":1})"
    );
}

BOOST_AUTO_TEST_CASE(with_its_context_a_message_is_a_document) {
    const std::string document = api::with_context(R"({"@type":"Authenticated"})");

    BOOST_TEST(document.starts_with(R"({"@context":")"));
    BOOST_TEST(document.ends_with(R"(,"@type":"Authenticated"})"));
}

BOOST_AUTO_TEST_SUITE_END()
