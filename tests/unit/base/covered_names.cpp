#include "base/covered_names.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

namespace {

/// `a b*`: the name a, and all that begin with b.
std::string places(
    const std::vector<std::string>& patterns,
    const std::string& prefix = {},
    const std::string& after = {}
) {
    std::string text;
    for (const auto& range : streamld::covered_names(patterns, prefix, after))
        text += (text.empty() ? "" : " ") + range.text + (range.is_prefix ? "*" : "");
    return text;
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_covered_names)

BOOST_AUTO_TEST_CASE(a_name_is_one_place_and_a_star_all_that_begin_so) {
    BOOST_TEST(places({"b", "a.*", "c*z"}) == "a.* b c*");
    BOOST_TEST(places({"*.open"}) == "*");
    BOOST_TEST(places({}) == "");
}

BOOST_AUTO_TEST_CASE(nothing_is_looked_at_twice) {
    BOOST_TEST(places({"a.b", "a.*", "a.b.*", "a", "a.b", "a.*", "b"}) == "a a.* b");
    BOOST_TEST(places({"a", "a*"}) == "a*");
    BOOST_TEST(places({"z", "*", "a"}) == "*");
}

BOOST_AUTO_TEST_CASE(a_prefix_that_was_asked_for_narrows_them) {
    BOOST_TEST(places({"*"}, "a") == "a*");
    BOOST_TEST(places({"a.*", "b", "abc", "a.bc*"}, "a.b") == "a.b*");
    BOOST_TEST(places({"b", "a"}, "c") == "");
}

BOOST_AUTO_TEST_CASE(what_came_before_is_left_out) {
    BOOST_TEST(places({"a", "b", "c"}, "", "b") == "c");
    BOOST_TEST(places({"a.*", "b.*", "c.*"}, "", "b.x") == "b.* c.*");
    BOOST_TEST(places({"a.*"}, "", "a.") == "a.*");
    BOOST_TEST(places({"*"}, "a", "b") == "");
}

BOOST_AUTO_TEST_SUITE_END()
