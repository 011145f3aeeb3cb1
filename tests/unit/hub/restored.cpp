// What becomes of readers when the store is put back to an earlier state: numbers are given a
// second time, so each hears of it before it is given anything of the new log.

#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::ending;
using streamld::offset_t;
using streamld::open_request;
using streamld::store::start_point;
using streamld::store::verdict;
using streamld::tests::reading;
using streamld::tests::subscription_fixture;

namespace {

struct restored_fixture : subscription_fixture {
    /// A reader that stands at the head of a log of ten events.
    reading& start_at_ten() {
        commit(10);
        reading& one = start(start_point{});
        BOOST_TEST_REQUIRE(shard.until([&] { return one.to.caught_up_at.has_value(); }));
        return one;
    }

    void expect_gap(reading& one, offset_t head) {
        BOOST_TEST_REQUIRE(shard.until([&] { return one.ended.has_value(); }));
        BOOST_TEST((one.ended == ending::gap));
        BOOST_TEST_REQUIRE(one.to.told.has_value());
        BOOST_TEST((one.to.told->reason == verdict::foreign));
        BOOST_TEST(one.to.told->bounds.epoch == engine.logs["s"].epoch);
        BOOST_TEST(one.to.told->bounds.head == head);
        BOOST_TEST(!one.to.epochs.contains(engine.logs["s"].epoch));
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_restored, restored_fixture)

BOOST_AUTO_TEST_CASE(a_waiting_reader_is_told_at_once) {
    reading& one = start_at_ten();

    restore_to(5);

    expect_gap(one, 5);
}

BOOST_AUTO_TEST_CASE(a_commit_to_the_new_log_tells_those_whom_nobody_told) {
    reading& one = start_at_ten();
    put_back_to(10);

    commit(1); // Its number is the next one.

    expect_gap(one, 11);
    BOOST_TEST(one.to.got.empty());
}

BOOST_AUTO_TEST_CASE(so_does_a_commit_elsewhere) {
    reading& one = start_at_ten();
    put_back_to(10);

    commit_elsewhere(2);

    expect_gap(one, 12);
}

BOOST_AUTO_TEST_CASE(and_one_that_comes_with_its_events_though_the_head_is_lower) {
    reading& one = start_at_ten();
    put_back_to(5);

    commit_elsewhere_at_hand(1, 1);

    expect_gap(one, 6);
}

BOOST_AUTO_TEST_CASE(and_whoever_begins_to_read) {
    reading& one = start_at_ten();
    put_back_to(5);

    reading& next = start_after(2);

    expect(next, 3, 5);
    expect_gap(one, 5);
}

BOOST_AUTO_TEST_CASE(a_reader_that_began_before_the_stream_knows_its_log_all_the_same) {
    reading& one = start(start_point{});
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));
    commit(3);
    expect(one, 1, 3);

    restore_to(3);

    expect_gap(one, 3);
}

BOOST_AUTO_TEST_CASE(a_stream_that_the_older_copy_lacks_is_a_gap_too) {
    reading& one = start_at_ten();

    engine.logs["s"] = {};
    engine.logs["s"].epoch.clear();
    group.restored();

    expect_gap(one, 0);
}

BOOST_AUTO_TEST_CASE(a_slow_reader_is_told_when_it_has_taken_what_it_was_given) {
    reading& slow = start_after(0);
    slow.to.is_slow = true;
    commit(1);
    expect(slow, 1, 1);
    commit(3);

    restore_to(1);
    commit(9);
    shard.settle();
    BOOST_TEST(!slow.to.told.has_value());
    slow.to.resume();

    expect_gap(slow, 10);
    expect(slow, 1, 1);
}

BOOST_AUTO_TEST_CASE(a_page_that_was_being_read_goes_to_nobody_who_reads_the_new_log) {
    commit(10);
    engine.hold_answers();
    reading& old = start_after(0);
    BOOST_TEST(shard.until([this] { return engine.held_reads() == 1; }));

    restore_to(8);
    shard.settle();
    reading& fresh = start_after(0); // Asks for the very same page.
    BOOST_TEST(shard.until([this] { return engine.held_reads() == 2; }));
    engine.let_go();

    expect_gap(old, 8);
    BOOST_TEST(old.to.got.size() == 4U);
    expect(fresh, 1, 8);
    BOOST_TEST(!fresh.ended.has_value());
}

BOOST_AUTO_TEST_CASE(a_range_ends_early) {
    commit(10);
    open_request range;
    range.through = 10;
    range.kind = streamld::read_kind::range;
    reading& one = start_after(0, range);
    one.to.is_slow = true;
    BOOST_TEST(shard.until([&] { return one.to.got.size() == 4; }));

    restore_to(10);
    one.to.is_slow = false;
    one.to.resume();

    expect_gap(one, 10);
    expect(one, 1, 4);
}

BOOST_AUTO_TEST_CASE(a_drain_keeps_it_from_nobody) {
    reading& one = start_at_ten();

    restore_to(10);
    shard.settle();
    hub.begin_drain();

    expect_gap(one, 10);
}

BOOST_AUTO_TEST_CASE(where_the_log_is_the_same_readers_go_on) {
    reading& one = start_at_ten();

    group.restored(); // Somebody has seen what was not there.
    commit(2);

    expect(one, 11, 12);
    BOOST_TEST(!one.ended.has_value());
    commit(1);
    expect(one, 11, 13);
}

BOOST_AUTO_TEST_SUITE_END()
