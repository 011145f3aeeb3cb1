#include "hub/pattern/payload_demand.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::demand_tests {

struct default_limits {
    payload_demand demand;

    bool reads(const std::string& stream, std::int64_t position = 1) {
        return demand.should_read({.position = position, .stream = stream});
    }

    bool begin_round(std::int64_t from, std::int64_t head) {
        return demand.begin_round({from}, {.head = head, .scanned = {from + 1}}, {});
    }

    /// Counts the rounds that read a huge entry before the follower gives up.
    int rounds_for(std::int64_t entry) {
        int rounds = 0;
        while (begin_round(entry - 1, entry) && reads("a", entry))
            ++rounds;
        return rounds;
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_pattern_payload_demand, default_limits)

BOOST_AUTO_TEST_CASE(a_stream_is_read_until_its_last_subscriber_leaves) {
    demand.add({"a", "b.*"});
    demand.add({"b.*"});
    BOOST_TEST((reads("a") && reads("b.1") && !reads("a.1")));
    demand.remove({"a", "b.*"});
    BOOST_TEST((!reads("a") && reads("b.1")));
    demand.remove({"b.*"});
    BOOST_TEST(!reads("b.1"));
}

BOOST_AUTO_TEST_CASE(signals_are_always_read) {
    BOOST_TEST(demand.should_read({1, store::journal_kind::deletion, "a"}));
    BOOST_TEST(demand.should_read({1, store::journal_kind::end, "a"}));
}

BOOST_AUTO_TEST_CASE(each_backlog_has_its_own_limit) {
    demand.add({"a"});
    BOOST_TEST(rounds_for(100) == 8);
    BOOST_TEST(reads("a", 101));
    BOOST_TEST(rounds_for(101) == 8);
    BOOST_TEST(rounds_for(5) == 8, "after a restore");
}

BOOST_AUTO_TEST_CASE(the_limits_grow_with_the_subscribers) {
    BOOST_TEST(begin_round(0, 4000));
    BOOST_TEST(!begin_round(0, 5000));
    for (int i = 0; i < 640; ++i)
        demand.add({"a"});
    BOOST_TEST(begin_round(0, 45'000));
    BOOST_TEST(!begin_round(0, 46'000));
    BOOST_TEST(rounds_for(60'000) == 18);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::demand_tests
