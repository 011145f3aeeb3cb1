#include "hub/reads/single_flight.hpp"

#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <deque>

namespace streamld::flight_tests {

using boost::asio::awaitable;
using numbers = std::vector<std::size_t>;

/// Each read waits for finish(), and returns its number in the order of their starts.
struct numbered_reads {
    tests::shard_loop shard;
    nursery jobs{shard.shard_turn, [](auto, auto) { BOOST_ERROR("a job has failed"); }};
    single_flight<int, std::size_t> flights{shard.shard_turn, jobs};
    std::deque<wakeup> started;
    std::size_t failing_read = 0;
    numbers results;

    awaitable<std::size_t> read() {
        wakeup& done = started.emplace_back(shard.shard_turn);
        const std::size_t number = started.size();
        co_await done.wait();
        if (number == failing_read) throw std::runtime_error("the read has failed");
        co_return number;
    }

    awaitable<void> record(awaitable<std::size_t> joined) {
        const std::size_t number = co_await std::move(joined);
        results.push_back(number);
    }

    void ask(awaitable<std::size_t> joined) {
        shard.children.spawn("caller", record(std::move(joined)));
        shard.settle();
    }

    void finish(std::size_t number) {
        started.at(number - 1).notify();
        shard.settle();
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_reads_single_flight, numbered_reads)

BOOST_AUTO_TEST_CASE(a_caller_chooses_between_the_running_read_and_the_next) {
    ask(flights.join_next(0, read()));
    ask(flights.join_next(0, read()));
    ask(flights.join_running(0, read()));
    ask(flights.join_next(0, read()));
    BOOST_TEST(started.size() == 1U);
    finish(1);
    finish(2);
    BOOST_TEST(results == (numbers{1, 1, 2, 2}));
    BOOST_TEST(!flights.is_running(0));
}

BOOST_AUTO_TEST_CASE(a_failure_reaches_only_the_callers_of_that_read) {
    failing_read = 1;
    ask(flights.join_running(0, read()));
    ask(flights.join_running(0, read()));
    ask(flights.join_next(0, read()));
    finish(1);
    finish(2);
    BOOST_TEST(shard.failures.size() == 2U);
    BOOST_TEST(results == numbers{2});
}

BOOST_AUTO_TEST_CASE(a_read_survives_the_cancellation_of_its_first_caller) {
    ask(flights.join_running(0, read()));
    shard.children.cancel();
    ask(flights.join_running(0, read()));
    finish(1);
    BOOST_TEST(results == numbers{1});
}

BOOST_AUTO_TEST_CASE(a_forgotten_read_does_not_disturb_its_successor) {
    ask(flights.join_running(0, read()));
    flights.forget_all();
    ask(flights.join_running(0, read()));
    finish(1);
    ask(flights.join_running(0, read()));
    finish(2);
    BOOST_TEST(results == (numbers{1, 2, 2}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::flight_tests
