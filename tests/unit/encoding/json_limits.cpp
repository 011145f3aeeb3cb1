#include "encoding/json_members.hpp"

#include <boost/test/unit_test.hpp>

using streamld::blank_below_depth;

BOOST_AUTO_TEST_SUITE(encoding_json_limits)

BOOST_AUTO_TEST_CASE(reading_stops_at_the_given_count) {
    BOOST_TEST(streamld::read_elements("[1,[2,3],4]", 2).back() == "[2,3]");
    BOOST_TEST(streamld::read_elements("[1]", 2).size() == 1U);
    const auto members = streamld::read_members(R"({"a":1,"b":2,"a":3})", 2);
    BOOST_TEST((members && members->size() == 2U));
}

BOOST_AUTO_TEST_CASE(blanking_keeps_positions_and_ignores_brackets_in_strings) {
    BOOST_TEST(blank_below_depth(R"({"a":[[1],2],"b":3})", 2) == R"({"a":[     ],"b":3})");
    BOOST_TEST(blank_below_depth(R"(["[\"[",["]\\"],1])", 2) == R"(["[\"[",[     ],1])");
    BOOST_TEST(blank_below_depth("[[[[", 2) == "[[  ");
}

BOOST_AUTO_TEST_SUITE_END()
