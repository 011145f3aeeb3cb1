#include "base/split.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

BOOST_AUTO_TEST_SUITE(base_split)

BOOST_AUTO_TEST_CASE(a_part_keeps_its_quotes_and_spaces) {
    std::string_view rest = " \"a,b\" ";
    BOOST_TEST(streamld::take_part(rest, ',') == " \"a");
    BOOST_TEST(streamld::take_part(rest, ',') == "b\" ");
    BOOST_TEST(rest.empty());
}

BOOST_AUTO_TEST_CASE(a_query_pair_is_split_at_its_first_equals_sign_and_stays_encoded) {
    std::string pairs;
    for (std::string_view query = "a=b=c&d&&e=&=f&%26=+&"; !query.empty();) {
        const auto pair = streamld::take_query_pair(query);
        pairs.append(pair.name).append(pair.has_value ? ":" : "").append(pair.value) += '|';
    }
    BOOST_TEST(pairs == "a:b=c|d||e:|:f|%26:+|");
}

BOOST_AUTO_TEST_CASE(the_authority_of_a_url_ends_at_the_first_slash) {
    const auto parts = streamld::split_url("https://[::1]:8/a://b").value();
    BOOST_TEST(parts.scheme == "https");
    BOOST_TEST(parts.authority == "[::1]:8");
    BOOST_TEST(parts.path == "/a://b");
    BOOST_TEST(streamld::split_url("file://").value().path.empty());
    BOOST_TEST(!streamld::split_url("unix:/a").has_value());
}

BOOST_AUTO_TEST_SUITE_END()
