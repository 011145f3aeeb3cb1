#include "base/memory_budget.hpp"

#include "support/run_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <thread>

using streamld::memory_budget;
using streamld::memory_charge;
using streamld::memory_demand;
using streamld::memory_use;

namespace {

constexpr std::size_t mebibyte = std::size_t{1} << 20U;

memory_demand upload(std::size_t mebibytes) {
    return {memory_use::large_request, mebibytes * mebibyte};
}

memory_demand page(std::size_t mebibytes) {
    return {memory_use::response, mebibytes * mebibyte};
}

bool never(memory_budget::clock::duration /*waited*/) {
    return false;
}

struct budget_fixture {
    memory_budget budget{16 * mebibyte, std::chrono::seconds(5)};
    memory_charge first{&budget};
    memory_charge second{&budget};
    memory_charge third{&budget};
    streamld::tests::run_loop loop;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(base_memory_budget, budget_fixture)

BOOST_AUTO_TEST_CASE(a_request_that_is_alone_can_have_any_size) {
    BOOST_TEST(first.try_hold(page(100)));
    BOOST_TEST(budget.used(memory_use::response) == 100 * mebibyte);
    first.release();
    BOOST_TEST(budget.used(memory_use::response) == 0U);
}

BOOST_AUTO_TEST_CASE(one_upload_at_a_time_exceeds_a_full_budget) {
    BOOST_TEST(first.try_hold(upload(16)));
    BOOST_TEST(second.try_hold(upload(4)));
    BOOST_TEST(!third.try_hold(upload(1)));
    BOOST_TEST(second.try_hold(upload(8)));
    second.release();
    BOOST_TEST(third.try_hold(upload(1)));
}

BOOST_AUTO_TEST_CASE(a_waiter_takes_the_overdraft_of_a_slow_upload) {
    BOOST_TEST(first.try_hold(upload(16)));
    BOOST_TEST(second.try_hold(upload(1)));

    BOOST_TEST(loop.await(third.hold(upload(4), never)));

    BOOST_TEST(!second.try_hold(upload(2)));
}

BOOST_AUTO_TEST_CASE(a_full_budget_lets_a_page_finish_but_no_large_one_start) {
    BOOST_TEST(first.try_hold(page(15)));
    BOOST_TEST(second.try_hold(page(1)));

    BOOST_TEST(!third.try_hold(page(1)));
    BOOST_TEST(third.try_hold({memory_use::response, streamld::small_bytes_max}));
    BOOST_TEST(second.try_hold(page(8)));
}

BOOST_AUTO_TEST_CASE(uploads_leave_a_quarter_to_each_other_use) {
    BOOST_TEST(first.try_hold(upload(16)));
    BOOST_TEST(second.try_hold(page(2)));

    BOOST_TEST(!third.try_hold(page(3)));
    BOOST_TEST(third.try_hold(page(2)));
}

BOOST_AUTO_TEST_CASE(the_measured_memory_limits_everything_except_small_requests) {
    BOOST_TEST(first.try_hold(upload(1)));
    budget.set_free_bytes(2 * mebibyte);

    BOOST_TEST(!second.try_hold({memory_use::large_request, mebibyte, 2 * mebibyte}));
    BOOST_TEST(second.try_hold(upload(2)));
    BOOST_TEST(!third.try_hold({memory_use::response, 1000}));
    BOOST_TEST(third.try_hold({memory_use::small_request, 1000}));
}

BOOST_AUTO_TEST_CASE(a_wait_ends_when_it_gives_up_or_another_thread_makes_room) {
    BOOST_TEST(first.try_hold(page(16)));
    BOOST_TEST(!loop.await(second.hold(page(1), [](auto) { return true; })));
    BOOST_TEST(second.bytes() == 0U);

    std::jthread other;
    const auto starts_release = [&](auto) {
        if (!other.joinable()) other = std::jthread([this] { first.release(); });
        return false;
    };
    BOOST_TEST(loop.await(second.hold(page(1), starts_release)));
    BOOST_TEST(second.bytes() == mebibyte);
}

BOOST_AUTO_TEST_SUITE_END()
