#include "store/common/write_health.hpp"

#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::errc;
using streamld::store::error;
using streamld::store::write_health;
using streamld::tests::fails_with;

namespace {

struct watched_health {
    streamld::tests::recording_observer observer;
    write_health health{observer, "recovered"};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_write_health, watched_health)

BOOST_AUTO_TEST_CASE(nothing_is_known_before_the_first_write) {
    BOOST_TEST(!health.is_known_good());
}

BOOST_AUTO_TEST_CASE(latest_write_counts) {
    health.bad(error(errc::full, "no space left"), "for the log");
    BOOST_TEST(fails_with(errc::full, [&] { (void)health.is_known_good(); }));

    health.good();
    BOOST_TEST(health.is_known_good());
}

BOOST_AUTO_TEST_CASE(trouble_is_told_once_and_so_is_its_end) {
    health.good();
    for (int i = 0; i < 3; ++i)
        health.bad(error(errc::unavailable), "away");
    health.good();
    health.good();

    const auto told = observer.troubles();
    BOOST_TEST_REQUIRE(told.size() == 2U);
    BOOST_TEST((told.front() == errc::unavailable));
    BOOST_TEST(!told.back());
}

BOOST_AUTO_TEST_SUITE_END()
