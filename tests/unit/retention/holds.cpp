#include "retention/holds.hpp"

#include <boost/test/unit_test.hpp>

using streamld::retention::findings;
using streamld::retention::hold;
using streamld::retention::holds_text;
using streamld::retention::parse_holds;
using streamld::store::offset_t;

namespace {

/// Events 11 to `head` are left, and the consumer has processed those up to `offset`.
findings behind_consumer(const std::string& stream, offset_t offset, offset_t head = 50) {
    findings found{{{stream, {true, "e", head, 10}}}};
    found.handled_through = offset;
    found.slowest_consumer = "worker";
    return found;
}

findings behind_pattern(const std::string& stream, const std::string& consumer) {
    findings found = behind_consumer(stream, 30);
    found.pattern_consumer = {"s*", consumer, "0"};
    found.pattern_handled_through = 20;
    return found;
}

std::string describe(const std::vector<hold>& holds) {
    std::string text;
    for (const hold& each : holds)
        text += each.consumer + " of " + each.subject() + " holds " + std::to_string(each.events) +
                " in " + each.stream + " since " + std::to_string(each.since) + ";";
    return text;
}

/// The rule keeps ten events.
struct held_streams {
    void check(const findings& found, std::int64_t now) {
        holds.update(found, decide({.count = 10}, found, now), now);
    }

    [[nodiscard]] std::string listed(std::int64_t now = 900'000) const {
        return describe(holds.lasting(now));
    }

    streamld::retention::hold_list holds;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(retention_holds, held_streams)

BOOST_AUTO_TEST_CASE(a_hold_is_listed_after_two_seconds_until_the_consumer_catches_up) {
    check(behind_consumer("s", 25), 1000);
    BOOST_TEST(holds.streams() == std::vector<std::string>{"s"});
    BOOST_TEST(listed(2999) == "");
    BOOST_TEST(listed(3000) == "worker of s holds 15 in s since 1000;");

    check(behind_consumer("s", 40), 4000);

    BOOST_TEST(holds.streams().empty());
}

BOOST_AUTO_TEST_CASE(events_that_are_already_trimmed_are_not_counted) {
    check(behind_consumer("s", 0), 1000);

    BOOST_TEST(listed() == "worker of s holds 30 in s since 1000;");
}

BOOST_AUTO_TEST_CASE(a_hold_begins_again_once_the_events_that_were_due_are_processed) {
    check(behind_consumer("s", 20), 1000);

    check(behind_consumer("s", 39, 60), 2000);
    BOOST_TEST(listed() == "worker of s holds 11 in s since 1000;");

    check(behind_consumer("s", 40, 70), 3000);
    BOOST_TEST(listed() == "worker of s holds 20 in s since 3000;");
}

BOOST_AUTO_TEST_CASE(another_consumer_does_not_inherit_the_age_of_a_hold) {
    check(behind_consumer("s", 20), 1000);
    findings found = behind_consumer("s", 20);
    found.slowest_consumer = "other";

    check(found, 2000);

    BOOST_TEST(listed() == "other of s holds 20 in s since 2000;");
}

BOOST_AUTO_TEST_CASE(a_hold_does_not_begin_in_the_future_after_the_clock_is_set_back) {
    check(behind_consumer("s", 20), 9000);
    check(behind_consumer("s", 20), 1000);

    BOOST_TEST(listed(3000) == "worker of s holds 20 in s since 1000;");
}

BOOST_AUTO_TEST_CASE(the_consumer_of_a_pattern_has_one_entry_for_all_its_streams) {
    for (const std::int64_t now : {1000, 2000})
        for (const char* stream : {"s2", "s1", "s3"})
            check(behind_pattern(stream, "indexer"), now);
    check(behind_pattern("s4", "mailer"), 3000);

    BOOST_TEST(
        listed() ==
        "indexer of s* holds 20 in s2 since 1000;mailer of s* holds 20 in s4 since 3000;"
    );
}

BOOST_AUTO_TEST_CASE(the_consumer_of_the_stream_is_named_if_it_is_slower_than_that_of_a_pattern) {
    findings found = behind_pattern("s1", "indexer");
    found.handled_through = 15;

    check(found, 1000);

    BOOST_TEST(listed() == "worker of s1 holds 25 in s1 since 1000;");
}

BOOST_AUTO_TEST_CASE(a_hundred_holds_are_tracked_and_the_oldest_twenty_are_listed) {
    for (const int round : {0, 1000})
        for (int i = 0; i < 150; ++i)
            check(behind_consumer(std::to_string(999 - i), 20), round + i);

    const auto lasting = holds.lasting(900'000);

    BOOST_TEST(holds.streams().size() == 100U);
    BOOST_TEST_REQUIRE(lasting.size() == 20U);
    BOOST_TEST((lasting.front().stream == "999" && lasting.front().since == 0));
    BOOST_TEST((lasting.back().stream == "980" && lasting.back().since == 19));
}

BOOST_AUTO_TEST_CASE(holds_survive_a_round_trip_through_their_text) {
    for (const std::vector<hold>& sent : {
             std::vector<hold>{},
             std::vector<hold>{{"a \"b\"", "", "\u00e9\\", 1, 2}},
             std::vector<hold>{{"s1", "s*", "c", 3, 1'800'000'000'000}, {"t", "", "d", 4, 5}},
         })
        BOOST_TEST(describe(parse_holds(holds_text(sent))) == describe(sent));
}

BOOST_AUTO_TEST_CASE(unknown_text_has_no_holds) {
    for (const char* text : {"", "[", "{}", "7", "[1]", R"([["s","","c",1]])", "[[1,2,3,4,5]]"})
        BOOST_TEST(parse_holds(text).empty(), text);
}

BOOST_AUTO_TEST_CASE(the_removal_command_can_be_pasted_into_a_shell) {
    const std::vector<std::pair<hold, std::string>> table = {
        {{"orders", "", "billing"}, "orders billing --delete"},
        {{"orders.1", "orders.*", "billing"}, "--match 'orders.*' billing --delete"},
        {{"a b", "", "it's $x"}, R"('a b' 'it'\''s $x' --delete)"},
        {{"-s", "", "c"}, "--delete -- -s c"},
        {{"s1", "s*", "--all"}, "--match --delete -- 's*' --all"},
    };
    for (const auto& [of, arguments] : table)
        BOOST_TEST(removal_command(of) == "streamld consumers " + arguments);
}

BOOST_AUTO_TEST_SUITE_END()
