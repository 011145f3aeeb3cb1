#include "base/utf8.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

BOOST_AUTO_TEST_SUITE(base_utf8)

BOOST_AUTO_TEST_CASE(only_the_start_of_a_valid_character_is_incomplete) {
    for (const std::string start : {"\xc2", "\xe0", "\xed", "\xf4", "\xe0\xa0", "\xf0\x9f\x98"})
        BOOST_TEST(streamld::incomplete_utf8_size("é" + start) == start.size());
    for (const char* text : {"", "a", "é", "😀", "\x80", "\xc1", "\xf5", "\xe0\x9f", "\xed\xa0"})
        BOOST_TEST(streamld::incomplete_utf8_size(text) == 0U);
}

BOOST_AUTO_TEST_CASE(truncation_keeps_whole_characters) {
    BOOST_TEST(streamld::truncate_utf8("a€b", 3) == "a");
    BOOST_TEST(streamld::truncate_utf8("a€b", 4) == "a€");
    BOOST_TEST(streamld::truncate_utf8("a€b", 9) == "a€b");
    BOOST_TEST(streamld::truncate_utf8("€", 2).empty());
}

BOOST_AUTO_TEST_CASE(a_character_of_any_size_counts_once) {
    BOOST_TEST(streamld::count_code_points("aé€😀") == 4U);
}

BOOST_AUTO_TEST_CASE(only_invalid_bytes_are_replaced) {
    BOOST_TEST(streamld::replace_invalid_utf8("aé") == "aé");
    BOOST_TEST(streamld::replace_invalid_utf8("aé\xff") == "aé\uFFFD");
}

BOOST_AUTO_TEST_SUITE_END()
