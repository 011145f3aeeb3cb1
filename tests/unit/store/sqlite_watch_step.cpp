#include "store/sqlite/watch/watch_step.hpp"

#include <boost/test/unit_test.hpp>

#include <vector>

namespace streamld::store::sqlite::watch_step_tests {

using namespace std::chrono_literals;
using enum watch_step::action_kind;

struct example {
    const char* name;
    watch_facts facts;
    writer_state writer;
    watch_step expected;
};

constexpr writer_state idle{};
constexpr writer_state busy{.is_idle = false};
constexpr writer_state alerted{.is_idle = false, .requests_check = true};
constexpr writer_state in_seventh{.transaction = 7, .is_idle = false};

watch_facts searching_for(std::chrono::microseconds elapsed) {
    return {.has_found_commit = false, .elapsed = elapsed};
}

watch_facts found_during(std::uint64_t transaction) {
    return {.has_unreported = true, .transaction = transaction};
}

BOOST_AUTO_TEST_SUITE(store_sqlite_watch_step)

BOOST_AUTO_TEST_CASE(each_situation_has_its_step) {
    const std::vector<example> examples{
        {"a quiet file", {}, idle, {wait_for_signal, 1s}},
        {"the poll interval has passed", {.has_timed_out = true}, idle, {check}},
        {"a timeout beside a busy writer", {.has_timed_out = true}, busy, {check}},
        {"another program writes", {.is_signaled = true}, idle, {check}},
        {"the writer writes", {.is_signaled = true}, busy, {wait_for_writer, 1s}},
        {"the writer has met another commit", {.is_signaled = true}, alerted, {check}},
        {"right after the signal", searching_for(0us), idle, {wait_for_signal, 30us}},
        {"a slow fsync", searching_for(16ms), idle, {wait_for_signal, 1ms}},
        {"a slower fsync", searching_for(80ms), idle, {wait_for_signal, 5ms}},
        {"the end of the frequent checks", searching_for(101ms), idle, {wait_for_signal, 5ms}},
        {"a busy disk", searching_for(291ms), idle, {wait_for_signal, 191ms}},
        {"a write without a commit", searching_for(31s), idle, {wait_for_signal, 1s}},
        {"a commit was just found", {.elapsed = 0us}, idle, {wait_for_signal, 1ms}},
        {"changes of another program", found_during(0), idle, {report}},
        {"changes before a transaction", found_during(0), in_seventh, {report}},
        {"changes that may be the writer's",
         found_during(7),
         in_seventh,
         {watch_step::sleep, 50us}},
        {"the writer has reported its own", found_during(7), busy, {report}},
        {"the writer is in its next transaction", found_during(6), in_seventh, {report}},
    };

    for (const auto& [name, facts, writer, expected] : examples)
        BOOST_TEST((next_watch_step(facts, writer, 1s) == expected), name);
}

BOOST_AUTO_TEST_CASE(the_checks_after_a_commit_become_rarer_and_end) {
    watch_facts facts{.elapsed = 0us};
    std::chrono::microseconds previous{0};
    int checks = 0;
    for (; previous < 1h; ++checks) {
        const auto timeout = next_watch_step(facts, idle, 1h).timeout;
        BOOST_TEST_REQUIRE((timeout > previous));
        facts.elapsed += previous = timeout;
    }

    BOOST_TEST(checks == 15);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::store::sqlite::watch_step_tests
