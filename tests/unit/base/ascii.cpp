#include "base/ascii.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

using streamld::equals_ignoring_case;
using streamld::hex_value;
using streamld::lower_case;
using streamld::take_until;
using streamld::trimmed;

BOOST_AUTO_TEST_SUITE(base_ascii)

BOOST_AUTO_TEST_CASE(case_is_that_of_ascii_letters_alone) {
    BOOST_TEST(lower_case("AZ[@ \xc3\x84") == "az[@ \xc3\x84");
    BOOST_TEST(equals_ignoring_case("Keep-Alive", "keep-aLIVE"));
    BOOST_TEST(!equals_ignoring_case("close", "closed"));
    BOOST_TEST(!equals_ignoring_case("@", "`")); // As far apart as A and a.
}

BOOST_AUTO_TEST_CASE(hexadecimal_digits_have_a_value_and_nothing_else_has) {
    BOOST_TEST(hex_value('9') == 9);
    BOOST_TEST(hex_value('a') == 10);
    BOOST_TEST(hex_value('F') == 15);
    BOOST_TEST(hex_value('g') == -1);
    BOOST_TEST(hex_value('\xff') == -1);
}

BOOST_AUTO_TEST_CASE(white_space_is_taken_from_both_ends) {
    BOOST_TEST(trimmed(" \ta b\t ") == "a b");
    BOOST_TEST(trimmed(" \t ") == "");
    BOOST_TEST(trimmed("a\r", " \t\r") == "a");
}

BOOST_AUTO_TEST_CASE(a_list_is_cut_outside_quotes) {
    std::string_view rest = R"( a ,b="1,2\",3" , ,c)";
    std::vector<std::string> parts;

    while (!rest.empty())
        parts.emplace_back(take_until(rest, ','));

    const std::vector<std::string> expected{"a", R"(b="1,2\",3")", "", "c"};
    BOOST_TEST(parts == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_quote_that_stays_open_takes_the_rest) {
    std::string_view rest = "a=\"b,c\\";

    BOOST_TEST(take_until(rest, ',') == "a=\"b,c\\");
    BOOST_TEST(rest.empty());
}

BOOST_AUTO_TEST_CASE(an_integer_fills_the_text_and_fits_its_type) {
    BOOST_TEST(streamld::parse_integer<unsigned short>("065535").value() == 65535);
    BOOST_TEST(streamld::parse_integer<int>("-ff", 16).value() == -255);
    for (const char* text : {"", "65536", "-1", "+1", " 1", "1 ", "1.0", "0x1"})
        BOOST_TEST(!streamld::parse_integer<unsigned short>(text).has_value(), text);
}

BOOST_AUTO_TEST_SUITE_END()
