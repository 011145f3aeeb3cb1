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

BOOST_AUTO_TEST_CASE(a_measurement_does_not_offer_the_room_of_expected_bytes_again) {
    BOOST_TEST(first.try_hold(page(3)));
    first.expect(2 * mebibyte);
    budget.set_free_bytes(3 * mebibyte);
    BOOST_TEST(!second.try_hold(page(2)));
    BOOST_TEST(second.try_hold(page(1)));
    second.release();

    memory_charge arrived(std::move(first));
    BOOST_TEST(arrived.try_hold(page(3)));
    budget.set_free_bytes(3 * mebibyte);
    BOOST_TEST(!second.try_hold(page(4)));
    BOOST_TEST(second.try_hold(page(3)));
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

BOOST_AUTO_TEST_CASE(a_body_that_turns_out_to_be_large_leaves_the_small_share_while_it_waits) {
    BOOST_TEST(first.try_hold(upload(1)));
    BOOST_TEST(second.try_hold({memory_use::small_body, 60'000}));
    budget.set_free_bytes(0);
    const auto checks_shares = [&](auto) {
        BOOST_TEST(budget.used(memory_use::small_body) == 0U);
        BOOST_TEST(budget.used(memory_use::paused) == 70'000U);
        return true;
    };
    const memory_demand demand{memory_use::large_request, mebibyte, 0, 10'000};

    BOOST_TEST(!loop.await(second.hold(demand, checks_shares)));
    BOOST_TEST(budget.used(memory_use::paused) == 0U);
}

BOOST_AUTO_TEST_CASE(a_request_cannot_pause_with_bytes_that_the_budget_cannot_count) {
    BOOST_TEST(first.try_hold(page(16)));
    BOOST_TEST(third.try_hold({memory_use::paused, 32 * mebibyte}));
    const auto cannot_pause = [&](std::size_t kept) {
        const memory_demand demand{memory_use::response, mebibyte, 0, kept};
        BOOST_TEST(!loop.await(second.hold(demand, [](auto) { return true; })));
        return second.cannot_pause();
    };

    BOOST_TEST(cannot_pause(5000));
    BOOST_TEST(!cannot_pause(4000));
}

BOOST_AUTO_TEST_CASE(a_pause_ends_when_its_input_no_longer_fits_in_the_measured_memory) {
    BOOST_TEST(first.try_hold(page(16)));
    BOOST_TEST(third.try_hold({memory_use::paused, 4 * mebibyte}));
    const auto fills_memory = [&](auto) {
        budget.set_free_bytes(0);
        // This takes the overdraft, which would otherwise keep the pause going.
        BOOST_TEST(third.try_hold({memory_use::paused, 4 * mebibyte, 1}));
        return false;
    };
    const memory_demand demand{memory_use::response, mebibyte, 0, 100'000};

    BOOST_TEST(!loop.await(second.hold(demand, fills_memory)));
    BOOST_TEST(second.cannot_pause());
}

BOOST_AUTO_TEST_CASE(a_small_page_that_has_begun_goes_before_new_ones) {
    BOOST_TEST(first.try_hold({memory_use::small_page, 16 * mebibyte - 10'000}));
    BOOST_TEST(second.try_hold({memory_use::small_page, 10'000}));
    const memory_demand demand{memory_use::small_page, 20'000};
    streamld::tests::run_loop other_loop;
    bool has_grown = false;
    const auto grows_meanwhile = [&](auto) {
        has_grown = other_loop.await(second.hold(demand, [](auto) { return true; }));
        return true;
    };

    BOOST_TEST(!loop.await(third.hold(demand, grows_meanwhile)));
    BOOST_TEST(has_grown);
}

BOOST_AUTO_TEST_CASE(small_holders_are_the_readers_that_hold_little) {
    first.set(memory_use::response, 40'000);
    second.set(memory_use::small_page, 20'000);
    third.set(memory_use::small_body, 10'000);
    BOOST_TEST(budget.used_by_small_holders() == 60'000U);

    first.add(mebibyte);
    BOOST_TEST(budget.used_by_small_holders() == 20'000U);
}

BOOST_AUTO_TEST_SUITE_END()
