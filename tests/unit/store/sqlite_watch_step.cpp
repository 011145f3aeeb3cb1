#include "store/sqlite/watch/watch_step.hpp"

#include <boost/test/unit_test.hpp>

using std::chrono::microseconds;
using std::chrono::milliseconds;
using streamld::store::sqlite::next_pause;

BOOST_AUTO_TEST_SUITE(store_sqlite_watch_pause)

BOOST_AUTO_TEST_CASE(commit_is_looked_for_in_proportion_to_the_time_it_takes) {
    BOOST_TEST((next_pause(microseconds(0), false) == microseconds(30)));
    BOOST_TEST((next_pause(microseconds(320), false) == microseconds(30)));
    BOOST_TEST((next_pause(milliseconds(16), false) == milliseconds(1)));
    BOOST_TEST((next_pause(milliseconds(80), false) == milliseconds(5)));
}

BOOST_AUTO_TEST_CASE(looks_go_on_behind_a_commit_ever_more_rarely) {
    microseconds since{0};
    microseconds before{0};
    int looks = 0;
    while (const auto pause = next_pause(since, true)) {
        BOOST_TEST((*pause > before));
        before = *pause;
        since += *pause;
        ++looks;
    }

    BOOST_TEST(looks == 14);
    BOOST_TEST((since > std::chrono::seconds(30)));
}

BOOST_AUTO_TEST_CASE(commit_that_a_busy_disk_holds_up_is_looked_for_in_the_same_way) {
    BOOST_TEST((next_pause(milliseconds(100), false) == milliseconds(1)));
    BOOST_TEST((next_pause(milliseconds(101), false) == milliseconds(5)));
    BOOST_TEST((next_pause(milliseconds(291), false) == milliseconds(191)));
    BOOST_TEST(!next_pause(std::chrono::seconds(31), false).has_value());
}

BOOST_AUTO_TEST_SUITE_END()
