#include "base/memory_rules.hpp"

#include <boost/test/unit_test.hpp>

#include <vector>

namespace {

using streamld::memory_demand;
using streamld::memory_state;
using streamld::memory_use;
using streamld::memory_verdict;
using streamld::overdraft_state;

constexpr std::size_t kib = 1024;
constexpr std::size_t mib = kib * kib;

/// The capacity is 16 MiB, and with its further eighth 18 MiB.
struct rule_row {
    const char* title = "";
    memory_demand demand;
    memory_verdict expected = memory_verdict::fits;
    std::size_t used = 0;
    std::size_t held = 0;
    std::size_t others = 0; // In other uses.
    std::int64_t measured_free = std::int64_t{1} << 40U;
    bool has_waiters = false;
    overdraft_state overdraft = overdraft_state::free;
    std::size_t overdraft_bytes = 0;
};

void check_rules(const std::vector<rule_row>& rows) {
    for (const rule_row& row : rows) {
        const std::size_t total = row.others + (shares_capacity(row.demand.use) ? row.used : 0);
        const memory_state state{
            .capacity = 16 * mib,
            .total = total,
            .total_max = static_cast<std::int64_t>(total) + row.measured_free,
            .is_alone = total == row.held,
            .used = row.used,
            .held = row.held,
            .is_next = !row.has_waiters,
            .overdraft = row.overdraft,
            .overdraft_bytes = row.overdraft_bytes,
        };
        const memory_verdict verdict = streamld::decide_memory(row.demand, state);
        BOOST_TEST_CONTEXT(row.title) {
            BOOST_TEST(static_cast<int>(verdict) == static_cast<int>(row.expected));
        }
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_memory_rules)

using enum memory_use;
using enum memory_verdict;

// clang-format off
BOOST_AUTO_TEST_CASE(some_demands_do_not_compete) {
    check_rules({
        {.title = "no growth", .demand = {response, mib}, .expected = already_held, .used = 99 * mib, .held = mib, .measured_free = -1},
        {.title = "copies are growth", .demand = {response, mib, 1}, .expected = over_measured_limit, .used = 2 * mib, .held = mib, .measured_free = 0},
        {.title = "the only charge", .demand = {response, 99 * mib}, .expected = alone, .measured_free = -1},
        {.title = "the only charge of its use", .demand = {response, 99 * mib}, .expected = alone_in_use, .others = 16 * mib},
        {.title = "the holder of the overdraft", .demand = {large_request, 9 * mib}, .expected = holds_overdraft, .used = 20 * mib, .held = mib, .overdraft = overdraft_state::own},
        {.title = "a subscriber's small batch", .demand = {response, 64 * kib}, .expected = small_batch, .used = 20 * mib},
        {.title = "a larger batch", .demand = {response, 65 * kib}, .expected = full, .used = 20 * mib},
    });
}

BOOST_AUTO_TEST_CASE(the_measured_memory_limits_large_work) {
    check_rules({
        {.title = "within", .demand = {large_request, mib}, .expected = fits, .used = mib, .measured_free = mib},
        {.title = "beyond", .demand = {large_request, mib + 1}, .expected = over_measured_limit, .used = mib, .measured_free = mib},
        {.title = "an overdraft", .demand = {response, 2 * mib}, .expected = over_measured_limit, .used = 2 * mib, .held = mib, .measured_free = 0, .overdraft = overdraft_state::own},
        {.title = "a small request", .demand = {small_request, kib}, .expected = fits, .used = mib, .measured_free = 0},
        {.title = "a small page within an eighth", .demand = {small_page, kib}, .expected = fits, .used = 2 * mib - kib, .measured_free = 0},
        {.title = "one beyond it", .demand = {small_page, kib}, .expected = full, .used = 2 * mib, .measured_free = 0},
        {.title = "paused work within an eighth", .demand = {paused, kib}, .expected = fits, .used = mib, .others = mib, .measured_free = 0},
    });
}

BOOST_AUTO_TEST_CASE(each_use_has_a_share) {
    check_rules({
        {.title = "what the others leave", .demand = {response, 9 * mib}, .expected = fits, .used = mib, .others = 6 * mib},
        {.title = "more than they leave", .demand = {response, 10 * mib}, .expected = full, .used = mib, .others = 6 * mib},
        {.title = "a quarter", .demand = {small_request, kib}, .expected = fits, .used = 4 * mib - kib, .others = 20 * mib},
        {.title = "more than a quarter", .demand = {small_request, kib}, .expected = full, .used = 4 * mib, .others = 20 * mib},
        {.title = "a quarter for windows", .demand = {window, mib}, .expected = fits, .used = 3 * mib},
        {.title = "no more for windows", .demand = {window, mib}, .expected = full, .used = 4 * mib, .others = 5 * mib},
        {.title = "a half for paused work", .demand = {paused, mib}, .expected = fits, .used = 7 * mib, .measured_free = 20 * mib},
        {.title = "no more for it", .demand = {paused, mib}, .expected = full, .used = 8 * mib, .measured_free = 20 * mib},
        {.title = "more with room", .demand = {paused, mib}, .expected = fits, .used = 31 * mib, .measured_free = 21 * mib},
        {.title = "no room after an overdraft", .demand = {paused, mib}, .expected = full, .used = 8 * mib, .others = 20 * mib, .measured_free = 4 * mib},
        {.title = "twice the capacity at most", .demand = {paused, mib}, .expected = full, .used = 32 * mib},
        {.title = "a small body beside large work", .demand = {small_body, kib}, .expected = fits, .used = mib, .others = 20 * mib},
        {.title = "small pages count", .demand = {small_page, kib}, .expected = full, .used = 16 * mib},
    });
}

BOOST_AUTO_TEST_CASE(only_work_that_has_begun_overtakes_waiters) {
    check_rules({
        {.title = "a new page", .demand = {response, mib}, .expected = behind_waiters, .used = mib, .held = 64 * kib, .has_waiters = true},
        {.title = "a growing page", .demand = {response, mib}, .expected = fits, .used = mib, .held = 65 * kib, .has_waiters = true},
        {.title = "a new small body", .demand = {small_body, 9 * kib}, .expected = behind_waiters, .used = mib, .has_waiters = true},
        {.title = "a growing one", .demand = {small_body, 9 * kib}, .expected = fits, .used = mib, .held = 5 * kib, .has_waiters = true},
        {.title = "an upload", .demand = {large_request, mib}, .expected = fits, .used = mib, .has_waiters = true},
        {.title = "no room", .demand = {large_request, mib}, .expected = behind_waiters, .used = 16 * mib, .has_waiters = true},
    });
}

BOOST_AUTO_TEST_CASE(one_charge_at_a_time_has_the_overdraft) {
    using enum overdraft_state;
    check_rules({
        {.title = "an upload", .demand = {large_request, mib}, .expected = takes_overdraft, .used = 20 * mib},
        {.title = "a growing page", .demand = {response, 2 * mib}, .expected = takes_overdraft, .used = 20 * mib, .held = mib},
        {.title = "a growing small body", .demand = {small_body, 9 * kib}, .expected = takes_overdraft, .used = 16 * mib, .held = 5 * kib},
        {.title = "during a turn", .demand = {large_request, mib}, .expected = overdraft_taken, .used = 17 * mib, .overdraft = taken},
        {.title = "after a turn", .demand = {large_request, mib}, .expected = takes_overdraft, .used = 17 * mib, .overdraft = turn_over},
        {.title = "much of it is used", .demand = {large_request, mib}, .expected = overdraft_taken, .used = 18 * mib, .overdraft = turn_over},
    });
}

BOOST_AUTO_TEST_CASE(short_batches_pass_a_large_overdraft) {
    using enum overdraft_state;
    check_rules({
        {.title = "a short batch", .demand = {large_request, 512 * kib}, .expected = short_batch, .used = 20 * mib, .overdraft = taken, .overdraft_bytes = 4 * mib},
        {.title = "a longer one", .demand = {large_request, 513 * kib}, .expected = overdraft_taken, .used = 20 * mib, .overdraft = taken, .overdraft_bytes = 4 * mib},
        {.title = "a page", .demand = {response, 512 * kib}, .expected = full, .used = 20 * mib, .overdraft = taken, .overdraft_bytes = 4 * mib},
        {.title = "a small overdraft", .demand = {large_request, 512 * kib}, .expected = overdraft_taken, .used = 17 * mib, .overdraft = taken, .overdraft_bytes = mib},
        {.title = "the eighth is used", .demand = {large_request, 512 * kib}, .expected = overdraft_taken, .used = 22 * mib, .overdraft = taken, .overdraft_bytes = 4 * mib},
    });
}
// clang-format on

BOOST_AUTO_TEST_SUITE_END()
