#include "retention/decision.hpp"

#include "retention/agenda.hpp"

#include <boost/test/unit_test.hpp>

using streamld::retention::never;

namespace {

/// Made in second 100, events 11 to 50 are left, and the last one came in second 200.
struct ruled_stream {
    streamld::retention::findings found{{{"s", {true, "e", 50, 10}, 100, 200}}};
    streamld::store::retention_rule rule;

    [[nodiscard]] auto at(std::int64_t now) const { return decide(rule, found, now); }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(retention_decision, ruled_stream)

BOOST_AUTO_TEST_CASE(a_rule_without_limits_keeps_all_for_ever) {
    BOOST_TEST(!at(900'000).removes());
    BOOST_TEST(at(900'000).next_at == never);
}

BOOST_AUTO_TEST_CASE(only_a_stream_from_before_an_outage_stays_open_for_the_grace_period) {
    rule.close_after = 10;
    found.grace = {300'000, 330'000};
    BOOST_TEST(!at(329'999).closes);
    BOOST_TEST(at(329'999).next_at == 330'000);
    BOOST_TEST(at(330'000).closes);
    found.grace = {100'000, 330'000};
    BOOST_TEST(at(211'000).closes);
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
    found.old_through = 30;
    BOOST_TEST(at(300'000).trim_through.value() == 30);
}

BOOST_AUTO_TEST_CASE(a_stream_is_due_when_its_oldest_remaining_event_exceeds_the_age) {
    rule.age = 60;
    found.old_through = 10;
    found.next_event_at = 190'500;
    BOOST_TEST(at(200'000).next_at == 250'501);
    found.old_through = 50;
    BOOST_TEST(at(900'000).next_at == never);
}

BOOST_AUTO_TEST_CASE(silence_counts_from_the_end_of_the_last_events_second) {
    rule.expire_after = 5;
    BOOST_TEST(!at(205'999).deletes);
    BOOST_TEST(at(205'999).next_at == 206'000);
    BOOST_TEST(at(206'000).deletes);
    found.info.last_event_at.reset();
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
    BOOST_TEST(at(1'800'000'000'000).next_at > 1'800'000'000'000);
}

BOOST_AUTO_TEST_CASE(by_default_a_rule_keeps_what_the_slowest_consumer_needs) {
    rule.count = rule.expire_after = 0;
    found.handled_through = 5;
    BOOST_TEST(!at(300'000).removes());
    found.handled_through = 49;
    BOOST_TEST(at(300'000).trim_through.value() == 49);
    BOOST_TEST(at(300'000).held_through == 50);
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

BOOST_AUTO_TEST_CASE(keep_from_snapshot_stops_a_trim_before_the_newest_snapshot) {
    rule.count = 5;
    rule.keep_from_snapshot = true;
    BOOST_TEST(at(300'000).trim_through.value() == 45);
    found.before_snapshot = 20;
    BOOST_TEST(at(300'000).trim_through.value() == 20);
    found.before_snapshot = 10;
    BOOST_TEST(!at(300'000).removes());
    BOOST_TEST(at(300'000).held_through == 0);
}

BOOST_AUTO_TEST_CASE(a_tombstone_is_purged_when_it_is_kept_and_old_enough) {
    rule.keep_latest = true;
    rule.tombstone_age = 1000;
    found.tombstone = 11;
    found.tombstone_at = 150'000;
    BOOST_TEST(at(2'000'000).next_at == never);
    found.tombstone = 10;
    BOOST_TEST(!at(1'149'999).purges_tombstones);
    BOOST_TEST(at(1'149'999).next_at == 1'150'000);
    BOOST_TEST(at(1'150'000).purges_tombstones);
}

BOOST_AUTO_TEST_CASE(the_slower_of_a_streams_and_a_patterns_consumer_limits_a_trim) {
    rule.count = 10;
    found.pattern_handled_through = 20;
    BOOST_TEST(at(300'000).trim_through.value() == 20);
    BOOST_TEST(at(300'000).held_through == 40);
    found.handled_through = 15;
    BOOST_TEST(at(300'000).trim_through.value() == 15);
    found.handled_through = found.pattern_handled_through = 40;
    BOOST_TEST(at(300'000).trim_through.value() == 40);
    BOOST_TEST(at(300'000).held_through == 0);
}

BOOST_AUTO_TEST_CASE(the_consumer_of_a_pattern_holds_back_an_expiry) {
    rule.expire_after = 5;
    found.pattern_handled_through = 49;
    BOOST_TEST(at(205'999).held_through == 0);
    BOOST_TEST(!at(206'000).removes());
    BOOST_TEST(at(206'000).held_through == 50);
    found.pattern_handled_through = 50;
    BOOST_TEST(at(206'000).deletes);
}

BOOST_AUTO_TEST_CASE(a_rule_without_the_guard_ignores_all_consumers) {
    rule = {.count = 10, .expire_after = 5, .guard_consumers = false};
    found.handled_through = found.pattern_handled_through = 0;
    BOOST_TEST(at(205'999).trim_through.value() == 40);
    BOOST_TEST(at(205'999).held_through == 0);
    BOOST_TEST(at(206'000).deletes);
}

BOOST_AUTO_TEST_CASE(any_rule_compacts_a_captured_stream_and_purges_its_tombstones) {
    rule.count = 10;
    found.tombstone = 30;
    found.tombstone_at = 150'000;
    const auto purge_at = 150'000 + streamld::store::default_tombstone_age * 1000;
    BOOST_TEST(!at(purge_at).keeps_latest);
    BOOST_TEST(!at(purge_at).purges_tombstones);
    found.is_captured = true;
    BOOST_TEST(at(300'000).trim_through.value() == 40);
    BOOST_TEST(at(300'000).keeps_latest);
    BOOST_TEST(!at(purge_at - 1).purges_tombstones);
    BOOST_TEST(at(purge_at).purges_tombstones);
}

BOOST_AUTO_TEST_CASE(a_stream_that_a_capture_needs_neither_expires_nor_counts_as_held) {
    rule.expire_after = 5;
    found.is_captured = found.is_needed_by_capture = true;
    found.handled_through = 20;
    BOOST_TEST(!at(216'000).removes());
    BOOST_TEST(at(216'000).held_through == 0);
    BOOST_TEST(at(216'000).next_at == 226'000);
}

BOOST_AUTO_TEST_CASE(an_emptied_tenant_waits_for_all_consumers_even_without_the_guard) {
    rule = {.guard_consumers = false, .keep_latest = true};
    found.emptied_through = 45;
    BOOST_TEST(at(300'000).trim_through.value() == 45);
    BOOST_TEST(at(300'000).held_through == 0);
    found.handled_through = 30;
    BOOST_TEST(at(300'000).trim_through.value() == 30);
    found.pattern_handled_through = 20;
    BOOST_TEST(at(300'000).trim_through.value() == 20);
    BOOST_TEST(at(300'000).held_through == 45);
    rule.count = 10;
    BOOST_TEST(at(300'000).trim_through.value() == 40);
    BOOST_TEST(at(300'000).held_through == 45);
}

BOOST_AUTO_TEST_SUITE_END()
