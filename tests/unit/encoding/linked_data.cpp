#include "encoding/linked_data.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

using streamld::is_expandable;

// What a JSON-LD processor says of each kind is compared in tests/integration/standards/.
BOOST_AUTO_TEST_SUITE(encoding_linked_data)

BOOST_AUTO_TEST_CASE(a_context_that_is_none_is_an_error_wherever_it_is_read) {
    BOOST_TEST(is_expandable(R"({"@context":{"@vocab":"http://shop.test/"},"total":7})"));
    BOOST_TEST(!is_expandable(R"({"@context":5,"total":7})"));
    BOOST_TEST(!is_expandable(R"({"@context":{"@vocab":"http://shop.test/"},"line":{"@context":5}})"
    ));
    BOOST_TEST(is_expandable(R"({"line":{"@context":5}})")); // `line` means nothing here.
}

BOOST_AUTO_TEST_CASE(under_a_context_that_stands_elsewhere_nothing_is_an_error) {
    BOOST_TEST(is_expandable(R"({"@context":"https://schema.org/","id":5,"line":{"@context":5}})"));
    BOOST_TEST(!is_expandable(R"({"@context":["https://schema.org/",5]})"));
}

BOOST_AUTO_TEST_CASE(terms_that_go_in_a_circle_end) {
    BOOST_TEST(!is_expandable(R"({"@context":{"a":"b:x","b":"a:y"}})"));
}

BOOST_AUTO_TEST_CASE(many_contexts_in_a_large_one_are_read_in_time) {
    std::string payload = R"({"@context":{)";
    for (int i = 0; i < 20'000; ++i)
        payload += "\"t" + std::to_string(i) + R"(":{"@id":"urn:t","@context":{}},)";
    payload += R"("end":"urn:end"}})";

    BOOST_TEST(is_expandable(payload)); // The test's deadline is the check.
}

BOOST_AUTO_TEST_SUITE_END()
