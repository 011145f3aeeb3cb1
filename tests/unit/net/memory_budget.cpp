#include "net/memory_budget.hpp"

#include "net/wire.hpp"
#include "support/gateway/loopback.hpp"

#include <boost/test/unit_test.hpp>

namespace {

using streamld::net::memory_reservation;
using streamld::net::memory_use;

constexpr std::size_t mebibyte = std::size_t{1} << 20;

struct budget_fixture {
    budget_fixture() { pool.set_largest_body(6 * mebibyte); }

    /// The wait ends when `gives_up` becomes true.
    boost::asio::awaitable<void> wait(
        memory_reservation& memory,
        std::size_t bytes,
        const bool& gives_up,
        std::optional<bool>& result
    ) {
        const auto check = [&gives_up](auto /*now*/) { return gives_up; };
        result = co_await memory.reserve(memory_use::request, bytes, 0, context, check);
    }

    streamld::net::memory_pool pool{10 * mebibyte, 1};
    const streamld::net::memory_budget budget{nullptr, &pool, &pool, std::nullopt};
    memory_reservation first{&budget};
    memory_reservation second{&budget};
    memory_reservation third{&budget};
    streamld::tests::shard_loop shard;
    const streamld::net::connection_limits limits;
    const streamld::net::connection_context context{
        shard.shard_turn, shard.dog, shard.counters, shard.ways_out, limits};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(net_memory_budget, budget_fixture)

BOOST_AUTO_TEST_CASE(a_request_beyond_the_capacity_takes_the_whole_pool) {
    BOOST_TEST(first.try_reserve(memory_use::request, 50 * mebibyte));
    BOOST_TEST(first.try_add(mebibyte));
    BOOST_TEST(!second.try_reserve(memory_use::request, mebibyte));
    first.release();
    BOOST_TEST(pool.used() == 0U);
}

BOOST_AUTO_TEST_CASE(bodies_of_unknown_length_leave_room_for_one_of_them_to_finish) {
    BOOST_TEST(first.try_reserve(memory_use::request, 2 * mebibyte, 6 * mebibyte));
    BOOST_TEST(second.try_reserve(memory_use::request, 2 * mebibyte, 6 * mebibyte));
    BOOST_TEST(pool.used() == 4 * mebibyte);

    BOOST_TEST(first.try_reserve(memory_use::request, 3 * mebibyte, 6 * mebibyte));
    BOOST_TEST(pool.used() == 8 * mebibyte);
    BOOST_TEST(!second.try_reserve(memory_use::request, 3 * mebibyte, 6 * mebibyte));
}

BOOST_AUTO_TEST_CASE(a_smaller_request_does_not_overtake_until_the_larger_gives_up) {
    bool gives_up = false;
    const bool never = false;
    std::optional<bool> larger;
    std::optional<bool> smaller;
    BOOST_TEST(first.try_reserve(memory_use::request, 6 * mebibyte));
    shard.children.spawn("larger", wait(second, 6 * mebibyte, gives_up, larger));
    shard.children.spawn("smaller", wait(third, mebibyte, never, smaller));
    shard.settle();
    BOOST_TEST(!smaller.has_value());

    gives_up = true;

    BOOST_REQUIRE(shard.until([&] { return smaller.has_value(); }));
    BOOST_TEST((larger == false && smaller == true));
    BOOST_TEST(pool.used() == 7 * mebibyte);
}

BOOST_AUTO_TEST_CASE(a_response_holds_its_size_until_it_is_sent) {
    BOOST_TEST(first.try_reserve(memory_use::response, 8 * mebibyte));
    auto response = first.attach_to(std::string(mebibyte, 'x'));
    BOOST_TEST(pool.used() == mebibyte);
    response = {};
    BOOST_TEST(pool.used() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
