// What a subscription does while the store cannot be read.

#include "hub/stream/stream_subscription.hpp"
#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

#include <chrono>

using std::chrono::milliseconds;
using streamld::ending;
using streamld::hub_limits;
using streamld::open_request;
using streamld::store::errc;
using streamld::store::start_point;
using streamld::tests::reading;
using streamld::tests::subscription_fixture;

namespace {

struct outage_fixture : subscription_fixture {
    explicit outage_fixture(hub_limits limits = small_pages()) : subscription_fixture(limits) {}

    /// A reader that has its first page of a history of three, and cannot read the second.
    reading& start_failing(open_request options = {}) {
        commit(10);
        reading& one = start_after(0, std::move(options));
        one.to.is_slow = true;
        BOOST_TEST(shard.until([&] { return one.to.got.size() == 4; }));
        reads_before = engine.page_reads;
        engine.reads_fail = true;
        one.to.is_slow = false;
        one.to.resume();
        return one;
    }

    [[nodiscard]] std::size_t failed_reads() const { return engine.page_reads - reads_before; }

    void expect_end(reading& one, ending why) {
        BOOST_TEST_REQUIRE(shard.until([&] { return one.ended.has_value(); }));
        BOOST_TEST((*one.ended == why));
        BOOST_TEST(one.to.got.size() == 4U);
    }

    std::size_t reads_before = 0;
};

struct little_patience : outage_fixture {
    little_patience() : outage_fixture(limits()) {}

    static hub_limits limits() {
        hub_limits small = small_pages();
        small.outage_patience = patience;
        return small;
    }

    static constexpr milliseconds patience{1500};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_subscription_outage, outage_fixture)

BOOST_AUTO_TEST_CASE(a_store_that_fails_ends_a_reader_that_needs_it_and_spares_the_others) {
    commit(5);
    reading& live = start(start_point{});
    BOOST_TEST(shard.until([&] { return live.to.caught_up_at.has_value(); }));

    engine.reads_fail = true;
    reading& behind = start_after(0);
    BOOST_TEST(shard.until([&] { return behind.ended.has_value() || !behind.fault.empty(); }));
    commit(1);

    expect(live, 6, 6);
    engine.reads_fail = false;
}

BOOST_AUTO_TEST_CASE(a_follower_goes_on_when_the_store_is_back) {
    commit(1);
    reading& one = start_after(0);
    expect(one, 1, 1);
    engine.reads_fail = true;
    commit_elsewhere(2);
    BOOST_TEST(shard.until([this] { return engine.page_reads > 1; }));

    engine.reads_fail = false;

    expect(one, 1, 3);
}

BOOST_AUTO_TEST_CASE(a_reader_of_the_history_goes_on_where_it_was) {
    reading& one = start_failing();
    BOOST_TEST(shard.until([this] { return failed_reads() > 1; }));

    engine.reads_fail = false;

    expect(one, 1, 10);
    BOOST_TEST(!one.ended.has_value());
}

BOOST_AUTO_TEST_CASE(a_drain_waits_for_no_store) {
    reading& one = start_failing();
    BOOST_TEST(shard.until([this] { return failed_reads() > 0; }));

    hub.begin_drain();

    expect_end(one, ending::shutdown);
}

BOOST_AUTO_TEST_CASE(a_range_that_is_read_fails_at_once) {
    open_request range;
    range.kind = streamld::read_kind::range;
    range.through = 10;
    reading& one = start_failing(range);

    expect_end(one, ending::store_failed);
    BOOST_TEST(failed_reads() == 1U);
}

BOOST_AUTO_TEST_CASE(damage_is_not_waited_out) {
    engine.read_fault = errc::corrupt;
    reading& one = start_failing();

    expect_end(one, ending::store_failed);
    BOOST_TEST(failed_reads() == 1U);
}

BOOST_FIXTURE_TEST_CASE(in_the_end_it_is_told_to_come_back, little_patience) {
    reading& one = start_failing();
    expect_end(one, ending::store_failed);
    BOOST_TEST(failed_reads() > 1U);
}

BOOST_FIXTURE_TEST_CASE(each_outage_has_a_patience_of_its_own, little_patience) {
    reading& one = start_failing();
    BOOST_TEST(shard.until([this] { return failed_reads() > 1; }));
    one.to.is_slow = true;
    engine.reads_fail = false;
    BOOST_TEST(shard.until([&] { return one.to.got.size() == 8; }));
    const auto since = std::chrono::steady_clock::now();
    engine.reads_fail = true;
    one.to.resume();

    BOOST_TEST_REQUIRE(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((std::chrono::steady_clock::now() - since >= patience));
}

BOOST_AUTO_TEST_SUITE_END()
