#include "base/concat.hpp"

#include <boost/test/unit_test.hpp>

#include <cstdint>

BOOST_AUTO_TEST_SUITE(base_concat)

using streamld::concat;
using streamld::decimal;

BOOST_AUTO_TEST_CASE(parts_of_all_types_are_joined_in_order) {
    BOOST_TEST(concat("a", std::string_view(), std::string("bc"), "", decimal(0)) == "abc0");
}

BOOST_AUTO_TEST_CASE(the_longest_integers_fit) {
    BOOST_TEST(concat(decimal(INT64_MIN)) == "-9223372036854775808");
    BOOST_TEST(concat(decimal(UINT64_MAX)) == "18446744073709551615");
}

BOOST_AUTO_TEST_SUITE_END()
