#include "hub/reads/read_ahead.hpp"

#include "store/errors.hpp"
#include "support/gateway/scripted_engine.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::read_ahead_tests {

using boost::asio::awaitable;

/// A stream of 1,000 events, which readers take in pages of 10.
struct long_stream {
    tests::shard_loop shard;
    tests::scripted_engine engine{shard.shard_turn};
    memory_budget budget{std::size_t{64} << 20U, {}};
    hub_limits limits{.memory = &budget};
    history_allowance allowance{limits};
    read_queue queue{engine, shard.shard_turn, shard.counters, limits};
    read_ahead ahead{queue, allowance, limits};
    store::offset_t position = 0;
    std::string epoch;
    int failures = 0;

    long_stream() { engine.append_silently("s", 1000); }

    ~long_stream() { shard.run(queue.close()); }

    /// Checks that each page continues the one before.
    awaitable<void> read(int pages, store::offset_t through = store::offset_max) {
        for (int i = 0; i < pages; ++i) {
            const store::read_request request{"s", position, through, 10};
            try {
                const history_page page = co_await ahead.read(request);
                BOOST_TEST(page.events.size() <= 10U);
                for (const store::event_view& event : page.events)
                    BOOST_TEST(event.offset == ++position);
                BOOST_TEST(page.scanned == position);
                epoch = page.source->bounds.epoch;
            } catch (const store::error&) {
                ++failures;
            }
        }
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_reads_read_ahead, long_stream)

BOOST_AUTO_TEST_CASE(a_fast_reader_needs_fewer_calls_than_pages) {
    shard.run(read(100));
    BOOST_TEST(position == 1000);
    BOOST_TEST(engine.page_reads < 50U);
}

BOOST_AUTO_TEST_CASE(the_pages_count_in_the_budget_until_they_are_dropped) {
    shard.run(read(5));
    BOOST_TEST(budget.used(memory_use::response) > 0U);

    ahead.clear();
    shard.settle();

    BOOST_TEST(budget.used(memory_use::response) == 0U);
}

BOOST_AUTO_TEST_CASE(a_reader_gets_single_pages_while_the_budget_is_short) {
    memory_charge upload(&budget);
    upload.set(memory_use::large_request, budget.capacity / 4);

    shard.run(read(100));

    BOOST_TEST(position == 1000);
    BOOST_TEST(engine.page_reads == 100U);
}

BOOST_AUTO_TEST_CASE(a_single_page_reads_nothing_ahead) {
    shard.run(read(1));
    shard.settle();
    BOOST_TEST(engine.page_reads == 1U);
}

BOOST_AUTO_TEST_CASE(a_page_respects_an_end_that_has_moved_closer) {
    shard.run(read(5));
    shard.run(read(2, 55));
    BOOST_TEST(position == 55);
    shard.run(read(3));
    BOOST_TEST(position == 85);
}

BOOST_AUTO_TEST_CASE(a_reader_continues_after_a_failed_call) {
    shard.run(read(3));
    engine.reads_fail = true;
    shard.run(read(20));
    BOOST_TEST(failures > 0);
    engine.reads_fail = false;
    shard.run(read(100));
    BOOST_TEST(position == 1000);
}

BOOST_AUTO_TEST_CASE(no_page_outlives_its_epoch) {
    shard.run(read(5));
    shard.settle();
    engine.logs["s"].epoch = "00000000000000bb";
    ahead.clear();
    shard.run(read(1));
    BOOST_TEST(epoch == "00000000000000bb");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::read_ahead_tests
