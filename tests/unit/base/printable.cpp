#include "base/printable.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

using streamld::printable;

BOOST_AUTO_TEST_SUITE(base_printable)

BOOST_AUTO_TEST_CASE(text_in_any_script_is_unchanged) {
    const std::string text = "a \\ \"\u00a0\u00e9\u05d0\u200d\u202f\u65e5\U0001f600~";

    BOOST_TEST(printable(text) == text);
}

BOOST_AUTO_TEST_CASE(c0_controls_are_escaped_unless_allowed) {
    const std::string_view text{"\0\x1b[2J\r\n\t", 8};

    BOOST_TEST(printable(text) == R"(\x00\x1b[2J\x0d\x0a\x09)");
    BOOST_TEST(printable(text, streamld::layout_characters) == "\\x00\\x1b[2J\\x0d\n\t");
}

BOOST_AUTO_TEST_CASE(other_controls_get_escapes_that_json_accepts) {
    BOOST_TEST(printable("\x7f\u0080\u009b\u009f") == R"(\u007f\u0080\u009b\u009f)");
    BOOST_TEST(printable("\u202e-\u202c\u2066-\u2069") == R"(\u202e-\u202c\u2066-\u2069)");
    BOOST_TEST(printable("\u061c\u200e\u200f\u2028") == R"(\u061c\u200e\u200f\u2028)");
}

BOOST_AUTO_TEST_CASE(invalid_utf8_is_escaped_byte_by_byte) {
    BOOST_TEST(printable("\x9b\xff\u00e9") == "\\x9b\\xff\u00e9");
    BOOST_TEST(printable("\xc0\x9b") == R"(\xc0\x9b)");           // Overlong.
    BOOST_TEST(printable("\xed\xa0\x80") == R"(\xed\xa0\x80)");   // A surrogate.
    BOOST_TEST(printable("\xe2\x80-\xe2") == R"(\xe2\x80-\xe2)"); // Truncated.
}

BOOST_AUTO_TEST_SUITE_END()
