// Readers of a stream that is closed: each has the last event, and then is told of the end.

#include "hub/stream/stream_subscription.hpp"
#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::ending;
using streamld::offset_t;
using streamld::open_request;
using streamld::store::start_point;
using streamld::tests::reading;
using streamld::tests::subscription_fixture;

namespace {

struct ended_streams_fixture : subscription_fixture {
    reading& follow() {
        reading& one = start(start_point{});
        BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));
        return one;
    }

    void expect_end(const reading& one, offset_t head) {
        BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
        BOOST_TEST((one.ended == ending::finished));
        BOOST_TEST((one.to.ended_at == head));
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_ended_streams, ended_streams_fixture)

BOOST_AUTO_TEST_CASE(the_end_comes_behind_the_last_event_for_one_read) {
    commit(2);
    reading& one = follow();
    reading& another = follow();
    const std::size_t before = engine.page_reads;

    commit(3, {}, true);

    expect(one, 3, 5);
    expect_end(one, 5);
    expect_end(another, 5);
    BOOST_TEST(engine.page_reads - before == 1U);
}

BOOST_AUTO_TEST_CASE(a_close_without_an_event_ends_who_waits) {
    commit(2);
    reading& one = follow();

    close();

    expect_end(one, 2);
    BOOST_TEST(one.to.got.empty());
}

BOOST_AUTO_TEST_CASE(a_stream_may_come_into_being_closed) {
    reading& one = follow();

    close();

    expect_end(one, 0);
}

BOOST_AUTO_TEST_CASE(closed_elsewhere_with_its_last_events) {
    commit(2);
    reading& one = follow();

    engine.append_silently("s", 7);
    close();

    expect(one, 3, 9);
    expect_end(one, 9);
}

BOOST_AUTO_TEST_CASE(closed_elsewhere_with_its_last_events_at_hand) {
    commit(2);
    reading& one = follow();
    const std::size_t before = engine.page_reads;

    engine.logs["s"].is_closed = true;
    commit_elsewhere_at_hand(2, 3);

    expect(one, 3, 4);
    expect_end(one, 4);
    BOOST_TEST(engine.page_reads == before);
}

BOOST_AUTO_TEST_CASE(an_end_whose_notice_was_lost_is_found_when_all_is_looked_at) {
    commit(2);
    reading& one = follow();

    engine.logs["s"].is_closed = true;
    shard.settle();
    BOOST_TEST(!one.ended);
    group.look_at_all();

    expect_end(one, 2);
}

BOOST_AUTO_TEST_CASE(a_notice_that_comes_while_the_log_is_read_is_not_lost) {
    commit(2);
    reading& one = follow();
    engine.hold_answers();
    group.look_at_all(); // What is read now knows no end yet.
    BOOST_TEST(shard.until([this] { return engine.held_reads() > 0; }));

    close();
    shard.settle();
    engine.let_go();

    expect_end(one, 2);
}

BOOST_AUTO_TEST_CASE(what_was_read_before_the_close_does_not_open_it_again) {
    commit(20);
    reading& live = follow();
    engine.hold_answers();
    reading& late = start_after(3);
    BOOST_TEST(shard.until([this] { return engine.held_reads() > 0; }));

    commit(1, {}, true);
    shard.settle();
    engine.let_go();

    expect_end(live, 21);
    expect(late, 4, 21);
    expect_end(late, 21);
}

BOOST_AUTO_TEST_CASE(whoever_comes_later_has_all_of_it_and_then_the_end) {
    commit(30, {}, true);

    reading& behind = start_after(0);
    reading& at_the_end = start_after(30);
    reading& live = start(start_point{});

    expect(behind, 1, 30);
    expect_end(behind, 30);
    expect_end(at_the_end, 30);
    expect_end(live, 30);
    BOOST_TEST(live.to.got.empty());
}

BOOST_AUTO_TEST_CASE(a_slow_reader_has_the_last_event_before_the_end) {
    reading& slow = start_after(0);
    slow.to.is_slow = true;
    commit(1);
    expect(slow, 1, 1);

    commit(40, {}, true);
    shard.settle();
    BOOST_TEST(!slow.ended);
    slow.to.is_slow = false;
    slow.to.resume();

    expect(slow, 1, 41);
    expect_end(slow, 41);
}

BOOST_AUTO_TEST_CASE(a_key_may_leave_out_the_last_event) {
    commit(2, "a");
    open_request only_a;
    only_a.key = "a";
    reading& one = start_after(0, only_a);
    expect(one, 1, 2);

    commit(3, "b", true);

    expect_end(one, 5);
    BOOST_TEST(one.to.got.size() == 2U);
}

BOOST_AUTO_TEST_CASE(a_page_that_waits_is_answered_by_the_end) {
    open_request options;
    options.kind = streamld::read_kind::long_poll;
    reading& one = start_after(0, options);
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));

    close();

    expect_end(one, 0);
}

BOOST_AUTO_TEST_CASE(an_end_in_another_log_is_a_gap_here) {
    commit(10);
    reading& one = follow();

    put_back_to(4); // Nobody has noticed yet.
    close();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((one.ended == ending::gap));
    BOOST_TEST(!one.to.ended_at);
}

BOOST_AUTO_TEST_CASE(who_had_to_look_whether_the_log_is_still_its_own_is_told) {
    commit(3);
    reading& one = follow();

    engine.logs["s"].is_closed = true;
    group.restored(); // This log was not touched.

    expect_end(one, 3);
}

BOOST_AUTO_TEST_CASE(a_drain_at_the_same_time_leaves_nobody_waiting) {
    commit(3);
    reading& first = follow();
    reading& second = follow();

    close();
    hub.begin_drain();

    BOOST_TEST(shard.until([&] { return first.ended && second.ended; }));
}

BOOST_AUTO_TEST_SUITE_END()
