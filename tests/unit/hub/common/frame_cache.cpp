#include "hub/common/frame_cache.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::cache_tests {

struct one_event {
    int number;
    std::size_t bytes;

    [[nodiscard]] int first() const { return number; }

    [[nodiscard]] int last() const { return number; }

    [[nodiscard]] std::size_t memory() const { return bytes; }
};

struct two_queues {
    std::atomic<std::uint64_t> gauge{0};
    frame_cache cache{30, &gauge};
    frame_cache::queue<one_event, int> busy{cache};
    frame_cache::queue<one_event, int> quiet{cache};

    static auto block(int number, std::size_t bytes = 10) {
        return std::make_shared<const one_event>(one_event{number, bytes});
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_common_frame_cache, two_queues)

BOOST_AUTO_TEST_CASE(the_oldest_block_of_any_queue_is_evicted_first) {
    busy.push_back(block(1));
    busy.push_back(block(2));
    quiet.push_back(block(1));
    busy.push_back(block(3));
    busy.push_back(block(4));
    BOOST_TEST(busy.begins_after() == 2);
    BOOST_TEST(quiet.begins_after() == 0);

    busy.push_back(block(5));
    BOOST_TEST(quiet.begins_after() == 1);
    BOOST_TEST(busy.find_after(3)->number == 4);
    BOOST_TEST(gauge == 30U);
}

BOOST_AUTO_TEST_CASE(a_block_above_the_limit_is_not_kept) {
    busy.push_back(block(1, 31));
    BOOST_TEST(busy.begins_after() == 1);
    BOOST_TEST(gauge == 0U);
}

BOOST_AUTO_TEST_CASE(a_block_expires_at_the_second_call_together_with_its_history) {
    busy.push_back(block(2));
    cache.expire();
    busy.push_front(block(1));
    busy.push_back(block(3));
    BOOST_TEST(busy.begins_after() == 0);

    cache.expire();
    BOOST_TEST(busy.begins_after() == 2);
    cache.expire();
    BOOST_TEST(gauge == 0U);
}

BOOST_AUTO_TEST_CASE(a_reset_or_destroyed_queue_is_no_longer_counted) {
    frame_cache::queue<one_event, int>(cache).push_back(block(1));
    busy.push_back(block(1));
    busy.reset(7);
    BOOST_TEST(busy.begins_after() == 7);
    BOOST_TEST(gauge == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::cache_tests
