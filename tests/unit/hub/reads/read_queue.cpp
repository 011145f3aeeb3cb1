#include "hub/reads/read_queue.hpp"

#include "store/errors.hpp"
#include "support/gateway/scripted_engine.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/asio/post.hpp>
#include <boost/test/unit_test.hpp>

namespace streamld::queue_tests {

using boost::asio::awaitable;

/// A queue whose only slot is taken.
struct full_queue {
    tests::shard_loop shard;
    tests::scripted_engine engine{shard.shard_turn};
    hub_limits limits{.reads_max = 1};
    read_queue queue{engine, shard.shard_turn, shard.counters, limits};
    read_queue::slot held;
    std::string outcomes;

    full_queue() {
        engine.append_silently("s", 1);
        shard.run(hold_slot());
    }

    ~full_queue() { shard.run(queue.close()); }

    awaitable<void> hold_slot() { held = co_await queue.take_slot(); }

    awaitable<void> read_info(char name, store::deadline_t until = store::deadline_t::max()) {
        try {
            co_await queue.run(until, &store::log_reader::info, "s");
            outcomes += name;
        } catch (const store::error& error) {
            if (error.which() == store::errc::busy) outcomes += "busy ";
        }
    }

    awaitable<void> read_page(char name, read_lane lane) {
        const store::read_request request{"s"};
        try {
            co_await queue.read(request, lane);
            outcomes += name;
        } catch (const store::error& error) {
            if (error.which() == store::errc::busy) outcomes += "busy ";
        }
    }

    void start(awaitable<void> read) {
        shard.children.spawn("read", std::move(read));
        shard.settle();
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_reads_read_queue, full_queue)

BOOST_AUTO_TEST_CASE(a_new_read_does_not_overtake_those_that_wait) {
    start(read_info('a'));
    start(read_info('b'));
    BOOST_TEST(engine.info_reads == 0U);
    shard.children.spawn("read", read_info('c'));
    held.reset();
    shard.settle();
    BOOST_TEST(outcomes == "abc");
}

BOOST_AUTO_TEST_CASE(a_read_waits_only_until_its_deadline) {
    shard.run(read_info('a', std::chrono::steady_clock::now()));
    held.reset();
    shard.run(read_info('b'));
    BOOST_TEST(outcomes == "busy b");
}

BOOST_AUTO_TEST_CASE(a_page_waits_for_its_batch_only_until_its_deadline) {
    limits.read_timeout = {};
    shard.run(read_page('h', read_lane::history));
    held.reset();
    limits.read_timeout = std::chrono::minutes(1);
    shard.run(read_page('i', read_lane::history));
    BOOST_TEST(outcomes == "busy i");
}

BOOST_AUTO_TEST_CASE(a_cancelled_read_passes_its_slot_on) {
    start(read_info('a'));
    start(read_info('b'));
    boost::asio::post(shard.loop, [this] {
        held.reset();
        shard.children.cancel();
    });
    shard.settle();
    shard.run(read_info('c'));
    BOOST_TEST(outcomes == "c");
}

BOOST_AUTO_TEST_CASE(live_events_do_not_wait_for_the_reads_of_clients) {
    start(read_page('h', read_lane::history));
    start(read_page('l', read_lane::live));
    BOOST_TEST(outcomes == "l");
    held.reset();
    shard.settle();
    BOOST_TEST(outcomes == "lh");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::queue_tests
