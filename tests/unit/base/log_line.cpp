#include "base/log_line.hpp"

#include <boost/json/parse.hpp>
#include <boost/test/unit_test.hpp>

#include <string>

using streamld::log::field;
using streamld::log::format;
using streamld::log::level;

namespace {

std::string line(format form, std::initializer_list<field> fields) {
    // 2026-01-31T12:00:00.007Z
    const std::chrono::system_clock::time_point at{std::chrono::milliseconds{1769860800007}};
    return streamld::log::line_of({at, level::info, "app", "draining", fields}, form);
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_log_line)

BOOST_AUTO_TEST_CASE(text_has_words_and_quotes_values_that_need_it) {
    const auto told =
        line(format::text, {{"signal", 15}, {"why", "a \"b\"\nc"}, {"empty", ""}, {"x", "a=b"}});

    BOOST_TEST(
        told == "2026-01-31T12:00:00.007Z info app draining signal=15 why=\"a \\\"b\\\"\\nc\" "
                "empty=\"\" x=\"a=b\"\n"
    );
}

BOOST_AUTO_TEST_CASE(json_has_the_same_and_numbers_stay_numbers) {
    const auto told = line(format::json, {{"signal", 15}, {"stream", "15"}, {"why", "a\nb"}});

    BOOST_TEST(
        told == R"({"time":"2026-01-31T12:00:00.007Z","level":"info","area":"app",)"
                R"("message":"draining","signal":15,"stream":"15","why":"a\u000ab"})"
                "\n"
    );
}

BOOST_AUTO_TEST_CASE(json_is_utf8_whatever_a_value_has) {
    const auto told = line(format::json, {{"good", "\u00e9"}, {"bad", "a\xff"}});

    const auto parsed = boost::json::parse(told).as_object();
    BOOST_TEST(parsed.at("good").as_string() == "\u00e9");
    BOOST_TEST(parsed.at("bad").as_string() == "a\uFFFD");
}

BOOST_AUTO_TEST_SUITE_END()
