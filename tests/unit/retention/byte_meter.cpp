#include "retention/byte_meter.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <random>

using streamld::retention::byte_meter;

namespace {

struct metered_log {
    explicit metered_log(std::int64_t bytes_max) : meter(bytes_max) {}

    void trim_by_meter() {
        bounds.head = std::ssize(sizes);
        while (const auto asked = meter.question(bounds)) {
            BOOST_REQUIRE(asked->after >= bounds.horizon && asked->through <= bounds.head);
            meter.take(*asked, {sizes.data() + asked->after, sizes.data() + asked->through});
            measured += asked->through - asked->after;
        }
        bounds.horizon = std::max(bounds.horizon, meter.excess_through());
    }

    byte_meter meter;
    std::vector<std::uint32_t> sizes;
    streamld::store::stream_bounds bounds;
    std::int64_t measured = 0;
};

} // namespace

BOOST_AUTO_TEST_SUITE(retention_byte_meter)

BOOST_AUTO_TEST_CASE(it_agrees_with_adding_up_whoever_else_trims) {
    std::mt19937 chance(16);
    const auto below = [&](std::int64_t end) { return static_cast<std::int64_t>(chance()) % end; };
    for (const std::int64_t limit : {0, 7, 500, 30'000, 400'000}) {
        metered_log log(limit);
        auto& horizon = log.bounds.horizon;
        for (int round = 0; round < 400; ++round) {
            for (auto more = below(round % 50 == 0 ? 12'000 : 400); more > 0; --more)
                log.sizes.push_back(static_cast<std::uint32_t>(below(20)));
            auto expected = std::ssize(log.sizes);
            if (below(5) == 0) horizon = std::min(expected, horizon + below(600));
            auto size = log.sizes.rbegin();
            for (auto left = limit; expected > horizon && *size <= left; --expected)
                left -= *size++;

            log.trim_by_meter();

            BOOST_REQUIRE_EQUAL(horizon, expected);
        }
    }
}

BOOST_AUTO_TEST_CASE(a_long_stream_costs_what_is_new_and_little_memory) {
    metered_log log(1'000'000);
    for (int round = 0; round < 600; ++round) {
        log.sizes.resize(log.sizes.size() + 5000, 1);
        log.trim_by_meter();
        BOOST_REQUIRE(log.meter.marks() <= byte_meter::marks_max);
    }

    BOOST_TEST(log.bounds.horizon == 2'000'000);
    BOOST_TEST(log.measured < 4 * log.bounds.head);
}

BOOST_AUTO_TEST_CASE(what_lies_far_below_the_cut_is_not_measured) {
    metered_log log(100);
    log.sizes.resize(100'000, 10);

    log.trim_by_meter();

    BOOST_TEST(log.bounds.horizon == 99'990);
    BOOST_TEST(log.measured <= byte_meter::question_events_max);
}

BOOST_AUTO_TEST_SUITE_END()
