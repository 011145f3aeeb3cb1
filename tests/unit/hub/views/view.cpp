#include "hub/views/view.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

BOOST_AUTO_TEST_SUITE(hub_views_view)

namespace {

bool meets(std::string_view payload, const std::string& pointer, const std::string& value) {
    const streamld::view_options view{.conditions = {{pointer, value}}};
    return view.matches({.payload = payload, .is_checked = false});
}

} // namespace

BOOST_AUTO_TEST_CASE(numbers_are_compared_exactly_by_value) {
    BOOST_TEST(meets("1.0", "", "1"));
    BOOST_TEST(meets("-0.012E+4", "", "-120"));
    BOOST_TEST(meets("-0.0", "", "0"));
    BOOST_TEST(!meets("-1", "", "1"));
    BOOST_TEST(!meets("10", "", "1"));
    BOOST_TEST(!meets(R"("1")", "", "1"));
    BOOST_TEST(!meets("9007199254740993", "", "9007199254740992"));
}

BOOST_AUTO_TEST_CASE(number_that_javascript_would_round_also_matches_its_string) {
    BOOST_TEST(meets(R"("9007199254740992")", "", "9007199254740992"));
    BOOST_TEST(meets(R"("-100000000000000000000.00")", "", "-1e20"));
    BOOST_TEST(!meets(R"("9007199254740991")", "", "9007199254740991"));
    BOOST_TEST(!meets(R"("9007199254740993")", "", "9007199254740992"));
    BOOST_TEST(!meets(R"("00000000000000000007")", "", "7"));
    BOOST_TEST(!meets(R"("90071992547409920e")", "", "1.5"));
}

BOOST_AUTO_TEST_CASE(pointers_follow_escaped_names_and_array_indexes) {
    BOOST_TEST(meets(R"( { "a\/~" : [ {}, { "" : "x\/" } ] } )", "/a~1~0/1/", R"("x/")"));
    BOOST_TEST(!meets("[0,1]", "/01", "1"));
    BOOST_TEST(!meets("{}", "/a/b", "null"));
}

BOOST_AUTO_TEST_CASE(invalid_json_meets_no_condition) {
    BOOST_TEST(!meets(R"({"a":1)", "/a", "1"));
}

BOOST_AUTO_TEST_SUITE_END()
