#include "hub/reads/page_buffer.hpp"

#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::page_buffer_tests {

constexpr int page_events = 512;
constexpr std::size_t mebibyte = std::size_t{1} << 20U;

/// A stream of four pages, each of which needs several batches. The shard caches nothing, and
/// reads no more than one page at a time.
struct catching_up : tests::subscription_fixture {
    explicit catching_up(memory_budget* budget = nullptr)
        : subscription_fixture({.tail_bytes_max = 0, .memory = budget}) {
        if (budget == nullptr) other_readers.resize(12 * mebibyte);
        engine.append_silently("s", 4 * page_events);
    }

    /// The reader takes one batch, and then stalls.
    tests::reading& stall_after(offset_t after) {
        tests::reading& one = readers.emplace_back();
        one.to.is_streamed = one.to.is_slow = true;
        const store::start_point at{store::start_kind::after, after, {}};
        shard.children.spawn("reader", serve(one, at, {}));
        BOOST_TEST(shard.until([&] { return !one.to.got.empty(); }));
        return one;
    }

    /// Lets the reader take one batch, and returns how many reads of the store that has needed.
    std::size_t take_batch(tests::reading& one) {
        const std::size_t reads = engine.page_reads;
        const std::size_t events = one.to.got.size();
        one.to.resume();
        BOOST_TEST(shard.until([&] { return one.to.got.size() > events; }));
        return engine.page_reads - reads;
    }

    void finish(tests::reading& one) {
        one.to.is_slow = false;
        one.to.resume();
        expect(one, 1, offset_t{4} * page_events);
    }

    void expire() { hub.expire_caches(std::chrono::steady_clock::now() + std::chrono::seconds(3)); }

    history_allowance::share other_readers{hub.allowance, history_use::stream};
};

struct ample_budget {
    memory_budget budget{64 * mebibyte, {}};
};

struct with_budget : ample_budget, catching_up {
    with_budget() : catching_up(&budget) {}
};

BOOST_FIXTURE_TEST_SUITE(hub_reads_page_buffer, catching_up)

BOOST_AUTO_TEST_CASE(each_read_is_a_whole_page_and_each_batch_a_part_of_it) {
    tests::reading& one = stall_after(0);

    finish(one);

    BOOST_TEST(engine.page_reads == 4U);
    BOOST_TEST(one.to.largest_batch < page_events / 2U);
}

BOOST_AUTO_TEST_CASE(a_reader_that_has_stalled_loses_its_page_and_then_reads_only_its_batches) {
    tests::reading& one = stall_after(0);

    expire();

    for (int batch = 0; batch < 3; ++batch)
        BOOST_TEST(take_batch(one) == 1U);
    finish(one);
}

BOOST_AUTO_TEST_CASE(reads_are_small_while_stalled_readers_fill_the_allowance) {
    for (offset_t after = 1; after <= 100; ++after)
        stall_after(after);
    BOOST_TEST(take_batch(readers.back()) == 1U);

    expire();

    BOOST_TEST(take_batch(stall_after(0)) == 0U);
}

BOOST_AUTO_TEST_CASE(the_allowance_refuses_a_page_beyond_its_bound) {
    const auto page = std::make_shared<int>();
    auto first = hub.allowance.hold_page(page, 3 * mebibyte);

    BOOST_TEST(!hub.allowance.hold_page(page, 2 * mebibyte));
    first.reset();
    BOOST_TEST(!!hub.allowance.hold_page(page, 2 * mebibyte));
}

BOOST_AUTO_TEST_CASE(all_uses_share_one_bound_and_none_can_take_all_of_it) {
    other_readers.resize(0);
    const std::size_t most = hub.allowance.free_bytes(history_use::pattern);
    const history_allowance::share charts(hub.allowance, history_use::pattern, most);
    BOOST_TEST(hub.allowance.free_bytes(history_use::pattern) == 0U);

    other_readers.resize(hub.allowance.free_bytes(history_use::stream));

    BOOST_TEST(other_readers.bytes() > 0U);
    BOOST_TEST(charts.bytes() + other_readers.bytes() == hub.limits().history_bytes_max);
    BOOST_TEST(hub.allowance.free_bytes(history_use::buffer) == 0U);
}

BOOST_AUTO_TEST_CASE(a_restore_is_reported_before_the_rest_of_the_page) {
    tests::reading& one = stall_after(0);
    const std::size_t events = one.to.got.size();

    restore_to(10);
    shard.settle();
    one.to.resume();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST(one.ended.value_or(ending::finished) == ending::gap);
    BOOST_TEST(one.to.got.size() == events);
}

BOOST_FIXTURE_TEST_CASE(a_buffered_page_counts_in_the_budget_until_it_expires, with_budget) {
    stall_after(0);
    BOOST_TEST(budget.used(memory_use::response) > 64'000U);

    expire();

    BOOST_TEST(budget.used(memory_use::response) == 0U);
}

BOOST_FIXTURE_TEST_CASE(reads_are_small_while_the_budget_is_short, with_budget) {
    memory_charge upload(&budget);
    upload.set(memory_use::large_request, 16 * mebibyte);
    BOOST_TEST(take_batch(stall_after(1)) == 1U);

    upload.release();

    BOOST_TEST(take_batch(stall_after(0)) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::page_buffer_tests
