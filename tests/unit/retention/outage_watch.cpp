#include "retention/outage_watch.hpp"

#include <boost/test/unit_test.hpp>

namespace {

constexpr std::int64_t watch_start = 1'000'000;

struct started_watch {
    started_watch() {
        watch.configure(std::chrono::seconds(30));
        run_round(watch_start, watch_start);
    }

    void run_round(std::int64_t begin, std::int64_t end) {
        watch.begin_round(begin);
        watch.end_round(end);
    }

    streamld::retention::outage_watch watch;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(retention_outage_watch, started_watch)

BOOST_AUTO_TEST_CASE(regular_and_slow_rounds_do_not_extend_the_grace_period) {
    run_round(watch_start + 1000, watch_start + 9000);
    run_round(watch_start + 9000, watch_start + 9001);
    BOOST_TEST(watch.grace_at(watch_start + 10'000).end == watch_start + 30'000);
}

BOOST_AUTO_TEST_CASE(the_period_begins_with_the_first_round_that_succeeds_after_failures) {
    for (std::int64_t second = 1; second < 60; ++second)
        watch.begin_round(watch_start + second * 1000);
    BOOST_TEST(watch.grace_at(watch_start + 59'500).begin == watch_start + 59'500);
    run_round(watch_start + 60'000, watch_start + 60'010);
    BOOST_TEST(watch.grace_at(watch_start + 61'000).end == watch_start + 90'000);
}

BOOST_AUTO_TEST_CASE(a_process_that_was_frozen_within_a_round_had_an_outage) {
    run_round(watch_start + 1000, watch_start + 60'000);
    BOOST_TEST(watch.grace_at(watch_start + 60'000).begin == watch_start + 60'000);
}

BOOST_AUTO_TEST_CASE(the_drain_is_an_outage) {
    watch.begin_drain();
    BOOST_TEST(watch.grace_at(watch_start + 500).begin == watch_start + 500);
}

BOOST_AUTO_TEST_SUITE_END()
