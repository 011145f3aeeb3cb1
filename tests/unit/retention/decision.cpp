#include "retention/decision.hpp"

#include "retention/agenda.hpp"

#include <boost/test/unit_test.hpp>

using streamld::retention::never;

namespace {

/// Made in second 100, events 11 to 50 are left, and the last one came in second 200.
struct ruled_stream {
    streamld::store::stream_info stream{"s", {true, "e", 50, 10}, 100, 200};
    streamld::store::retention_rule rule;
    streamld::retention::findings found;

    [[nodiscard]] auto at(std::int64_t now) const { return decide(rule, stream, found, now); }

    [[nodiscard]] auto asks_at(std::int64_t now) const {
        return moment_to_find(rule, stream, found.ages, now).value_or(-1);
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(retention_decision, ruled_stream)

BOOST_AUTO_TEST_CASE(a_rule_without_limits_keeps_all_for_ever) {
    BOOST_TEST(!at(900'000).removes());
    BOOST_TEST(at(900'000).next_at == never);
}

BOOST_AUTO_TEST_CASE(the_strictest_limit_decides) {
    rule.count = 40;
    BOOST_TEST(!at(300'000).removes());
    rule.count = 30;
    BOOST_TEST(at(300'000).trim_through.value() == 20);
    rule.bytes = 1;
    found.excess_through = 25;
    BOOST_TEST(at(300'000).trim_through.value() == 25);
    rule.age = 1;
    found.ages.old_through = 30;
    BOOST_TEST(at(300'000).trim_through.value() == 30);
}

BOOST_AUTO_TEST_CASE(the_store_is_asked_for_ages_only_when_an_event_may_be_too_old) {
    rule.age = 60;
    BOOST_TEST(asks_at(160'000) == -1);
    BOOST_TEST(asks_at(160'001) == 100'001);
    found.ages = {10, 190'500};
    BOOST_TEST(at(200'000).next_at == 250'501);
    BOOST_TEST(asks_at(250'500) == -1);
    BOOST_TEST(asks_at(250'501) == 190'501);
    found.ages.old_through = 50;
    BOOST_TEST(asks_at(900'000) == -1);
    BOOST_TEST(at(900'000).next_at == never);
}

BOOST_AUTO_TEST_CASE(silence_counts_from_the_end_of_the_last_events_second) {
    rule.expire_after = 5;
    BOOST_TEST(!at(205'999).deletes);
    BOOST_TEST(at(205'999).next_at == 206'000);
    BOOST_TEST(at(206'000).deletes);
    stream.last_event_at.reset();
    BOOST_TEST(at(0).next_at == 106'000);
}

BOOST_AUTO_TEST_CASE(a_fixed_end_holds_to_the_millisecond) {
    rule.expire_after = 5;
    rule.expire_at = 200'250;
    BOOST_TEST(!at(200'249).deletes);
    BOOST_TEST(at(200'250).deletes);
}

BOOST_AUTO_TEST_CASE(the_largest_limits_do_not_overflow) {
    rule.count = rule.age = rule.expire_after = streamld::store::offset_max;
    BOOST_TEST(!at(1'800'000'000'000).removes());
    BOOST_TEST(asks_at(1'800'000'000'000) == -1);
}

BOOST_AUTO_TEST_CASE(a_guard_keeps_what_the_slowest_consumer_needs) {
    rule.count = rule.expire_after = 0;
    rule.guard_consumers = true;
    found.handled_through = 5;
    BOOST_TEST(!at(300'000).removes());
    found.handled_through = 49;
    BOOST_TEST(at(300'000).trim_through.value() == 49);
    BOOST_TEST(at(300'000).waits_for_consumers);
    found.handled_through = 50;
    BOOST_TEST(at(300'000).deletes);
}

BOOST_AUTO_TEST_CASE(a_stream_is_due_once_at_the_earliest_of_its_moments) {
    streamld::retention::agenda due;
    due.add("a", 30);
    due.add("b", 40);
    due.add("b", 20);
    due.add("a", 50);
    due.add("c", never);

    BOOST_TEST(due.take_due(19, 9).empty());
    BOOST_TEST(due.take_due(30, 1) == std::vector<std::string>{"b"});
    BOOST_TEST(due.take_due(30, 9) == std::vector<std::string>{"a"});
    BOOST_TEST(due.next_at() == never);
}

BOOST_AUTO_TEST_CASE(many_waiting_streams_are_spread_over_time) {
    streamld::retention::agenda due;
    for (int each = 0; each < 5000; ++each)
        due.add(std::to_string(each), due.reserve_retry(0));

    BOOST_TEST(due.take_due(1499, 5000).size() == 500U);
}

BOOST_AUTO_TEST_CASE(keep_from_snapshot_stops_a_trim_before_the_newest_snapshot) {
    rule.count = 5;
    rule.keep_from_snapshot = true;
    BOOST_TEST(at(300'000).trim_through.value() == 45);
    found.before_snapshot = 20;
    BOOST_TEST(at(300'000).trim_through.value() == 20);
    found.before_snapshot = 10;
    BOOST_TEST(!at(300'000).removes());
    BOOST_TEST(!at(300'000).waits_for_consumers);
}

BOOST_AUTO_TEST_CASE(an_idle_compacted_stream_is_purged_until_all_its_events_are_old_enough) {
    rule.keep_latest = true;
    rule.tombstone_age = 1000;
    BOOST_TEST(at(300'000).next_at == never);
    stream.bounds.kept_after = 0;
    BOOST_TEST(!at(300'000).purges_tombstones);

    std::vector<std::int64_t> purges;
    for (auto now = at(300'000).next_at; now != never && purges.size() < 10;
         now = at(now).next_at) {
        BOOST_TEST(at(now).purges_tombstones);
        found.purged_at = purges.emplace_back(now);
    }

    const std::vector<std::int64_t> expected{1'100'000, 1'200'000, 1'300'000, 1'400'000};
    BOOST_TEST(purges == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_SUITE_END()
