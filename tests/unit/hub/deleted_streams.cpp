// Readers of a stream that is deleted. Made again, it goes on behind its head under a new epoch.

#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::store_observer;
using streamld::store::verdict;
using streamld::tests::reading;

namespace {

struct deleted_fixture : streamld::tests::subscription_fixture {
    reading& start_at_two() {
        commit(2);
        reading& one = start_after(2);
        BOOST_TEST_REQUIRE(shard.until([&] { return one.to.caught_up_at.has_value(); }));
        return one;
    }

    void begin_next_life() {
        auto& log = engine.logs["s"];
        log.horizon = static_cast<streamld::offset_t>(log.events.size());
        log.epoch = "00000000000000bb";
    }

    void expect_gap(reading& one) {
        BOOST_TEST_REQUIRE(shard.until([&] { return one.to.told.has_value(); }));
        BOOST_TEST((one.to.told->reason == verdict::foreign));
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_deleted_streams, deleted_fixture)

BOOST_AUTO_TEST_CASE(a_reader_at_the_head_is_told_although_no_event_follows) {
    reading& one = start_at_two();

    begin_next_life();
    group.grown({{.stream = "s", .head = 2, .is_deleted = true}});

    expect_gap(one);
}

BOOST_AUTO_TEST_CASE(a_late_hint_of_an_earlier_life_costs_a_reader_nothing) {
    reading& one = start_at_two();

    group.grown({{.stream = "s", .is_deleted = true}});
    commit(2);

    expect(one, 3, 4);
    BOOST_TEST(!one.to.told.has_value());
}

BOOST_AUTO_TEST_CASE(the_next_life_in_the_same_commit_does_not_go_out_as_the_old_one) {
    reading& one = start_at_two();
    engine.append_silently("s", 1);
    begin_next_life();
    engine.append_silently("s", 1);
    const std::span events{engine.logs["s"].events};
    const store_observer::committed_append both[] = {
        {"s", one.epoch, "application/json", events.subspan(2, 1), 3},
        {"s", engine.logs["s"].epoch, "application/json", events.subspan(3, 1), 4}};

    group.committed(both);

    expect_gap(one);
    BOOST_TEST(std::ranges::count(one.to.got, 4) == 0);
}

BOOST_AUTO_TEST_SUITE_END()
