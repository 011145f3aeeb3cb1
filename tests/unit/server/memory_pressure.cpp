#include "server/memory_pressure.hpp"

#include <boost/test/unit_test.hpp>

#include <vector>

namespace {

using namespace std::chrono_literals;
using streamld::app::eviction;
using streamld::app::memory_actions;
using streamld::app::memory_sample;

/// The limit is 6,400 bytes, so a percent has 64. The budget has 400.
memory_sample sample_of(std::int64_t process_percent, std::int64_t socket_bytes = 0) {
    return {.usage = {6400, 64 * process_percent, socket_bytes}, .capacity = 400};
}

memory_sample
with_long_wait(memory_sample sample, std::size_t response_bytes, std::size_t small_bytes = 0) {
    sample.has_long_wait = true;
    sample.response_bytes = response_bytes;
    sample.small_holder_bytes = small_bytes;
    return sample;
}

} // namespace

BOOST_AUTO_TEST_SUITE(server_memory_pressure)

BOOST_AUTO_TEST_CASE(each_threshold_has_its_action) {
    struct row {
        const char* title;
        memory_sample sample;
        memory_actions expected;
    };

    memory_sample only_full = sample_of(5);
    only_full.response_bytes = 400;
    const std::vector<row> rows{
        {"80%", sample_of(80), {320}},
        {"81%", sample_of(81), {256, false, eviction::stalled}},
        {"90%", sample_of(90), {-320, false, eviction::stalled}},
        {"91%", sample_of(91), {-384, false, eviction::urgent, true}},
        {"sockets have an eighth", sample_of(5, 800), {4320}},
        {"sockets have more", sample_of(5, 801), {4319, true}},
        {"sockets have a 64th above 70%", sample_of(70, 100), {860}},
        {"sockets have more above 70%", sample_of(70, 101), {859, true}},
        {"readers block nobody", only_full, {5120}},
        {"readers have a quarter", with_long_wait(sample_of(5), 100), {5120}},
        {"readers have more",
         with_long_wait(sample_of(5), 101),
         {5120, false, eviction::large_holders}},
        {"small holders have half",
         with_long_wait(sample_of(5), 200, 100),
         {5120, false, eviction::large_holders}},
        {"small holders have more",
         with_long_wait(sample_of(5), 200, 101),
         {5120, false, eviction::stalled}},
    };
    for (const row& each : rows)
        BOOST_TEST((choose_actions(each.sample) == each.expected), each.title);
}

BOOST_AUTO_TEST_CASE(a_trim_follows_growth_or_a_shortage) {
    BOOST_TEST(needs_trim(sample_of(60), 3439, 0s));
    BOOST_TEST(!needs_trim(sample_of(60), 3440, 1h));
    BOOST_TEST(!needs_trim(sample_of(50), 0, 1h));
    BOOST_TEST(needs_trim(sample_of(81), 6400, 500ms));
    BOOST_TEST(!needs_trim(sample_of(81), 6400, 499ms));
    BOOST_TEST(needs_trim(with_long_wait(sample_of(51), 0), 6400, 500ms));
}

BOOST_AUTO_TEST_CASE(the_stall_timeout_halves_down_to_a_minimum) {
    BOOST_TEST((stall_timeout(eviction::stalled, 0s) == 60s));
    BOOST_TEST((stall_timeout(eviction::stalled, 500ms) == 30s));
    BOOST_TEST((stall_timeout(eviction::stalled, 1h) == 15s));
    BOOST_TEST((stall_timeout(eviction::urgent, 100ms) == 30s));
    BOOST_TEST((stall_timeout(eviction::urgent, 1h) == 2s));
}

BOOST_AUTO_TEST_SUITE_END()
