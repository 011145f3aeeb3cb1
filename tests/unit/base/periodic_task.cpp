#include "base/periodic_task.hpp"

#include <boost/asio/post.hpp>
#include <boost/test/unit_test.hpp>

#include <chrono>
#include <functional>
#include <stdexcept>

using namespace std::chrono_literals;

namespace {

/// Counts the rounds of a task, and calls `action` in each.
struct counted_task {
    counted_task(std::chrono::milliseconds interval, std::function<void(counted_task&)> given)
        : action(std::move(given)),
          task(loop, {"test", "failed", interval, 10}, [this] { return run_round(); }) {}

    boost::asio::awaitable<void> run_round() {
        ++rounds;
        action(*this);
        co_return;
    }

    /// Returns the number of rounds once the loop has no more work.
    int run() {
        task.start();
        loop.run_for(1min);
        BOOST_TEST_REQUIRE(loop.stopped());
        return rounds;
    }

    boost::asio::io_context loop{1};
    int rounds = 0;
    std::function<void(counted_task&)> action;
    streamld::periodic_task task;
};

} // namespace

BOOST_AUTO_TEST_SUITE(base_periodic_task)

BOOST_AUTO_TEST_CASE(rounds_continue_after_a_failure) {
    counted_task counted(1ms, [](counted_task& self) {
        if (self.rounds < 3) throw std::runtime_error("not yet");
        self.task.stop();
    });

    BOOST_TEST(counted.run() == 3);
}

BOOST_AUTO_TEST_CASE(a_wake_during_a_round_or_a_pause_starts_the_next_round) {
    counted_task counted(1h, [](counted_task& self) {
        if (self.rounds == 1) self.task.wake();
        if (self.rounds == 2) boost::asio::post(self.loop, [&self] { self.task.wake(); });
        if (self.rounds == 3) boost::asio::post(self.loop, [&self] { self.task.stop(); });
    });

    BOOST_TEST(counted.run() == 3);
}

BOOST_AUTO_TEST_CASE(a_round_that_is_already_due_does_not_start_after_a_stop) {
    counted_task counted(0ms, [](counted_task& self) {
        boost::asio::post(self.loop, [&self] { self.task.stop(); });
    });

    BOOST_TEST(counted.run() == 1);
}

BOOST_AUTO_TEST_SUITE_END()
