#include "config/rule_text.hpp"

#include <boost/test/unit_test.hpp>

#include <stdexcept>

using streamld::app::parse_rule;
using streamld::app::rule_text;

BOOST_AUTO_TEST_SUITE(config_rule_text)

BOOST_AUTO_TEST_CASE(a_rule_waits_for_consumers_and_its_text_does_not_say_so) {
    for (const char* text :
         {"s?count=5", "s?count=5&guard-consumers", "s?guard-consumers&count=5"}) {
        BOOST_TEST(parse_rule(text).guard_consumers, text);
        BOOST_TEST(rule_text(parse_rule(text)) == "s?count=5");
    }
}

BOOST_AUTO_TEST_CASE(even_unhandled_turns_the_guard_off) {
    const auto rule = parse_rule("s*?even-unhandled&keep-latest&count=5");

    BOOST_TEST(!rule.guard_consumers);
    BOOST_TEST(rule_text(rule) == "s*?count=5&even-unhandled&keep-latest");
}

BOOST_AUTO_TEST_CASE(an_ambiguous_guard_is_rejected) {
    for (const char* text : {
             "s?count=5&guard-consumers&even-unhandled",
             "s?count=5&even-unhandled&guard-consumers",
             "s?count=5&even-unhandled=false",
             "s?count=5&guard-consumers=false",
             "s?even-unhandled",
         }) {
        BOOST_TEST_INFO_SCOPE(text);
        BOOST_CHECK_THROW(static_cast<void>(parse_rule(text)), std::invalid_argument);
    }
}

BOOST_AUTO_TEST_SUITE_END()
