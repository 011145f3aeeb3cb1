#include "store/sqlite/watch/watch_step.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

std::chrono::microseconds time_to_next_check(const watch_facts& facts) noexcept {
    using namespace std::chrono_literals;
    constexpr auto frequent_checks_end = 100ms;
    if (!facts.has_found_commit && facts.elapsed < frequent_checks_end)
        return std::max(30us, facts.elapsed / 16);
    const auto passed = facts.elapsed - (facts.has_found_commit ? 0ms : frequent_checks_end);
    for (const auto check_at : {1ms, 6ms, 16ms, 41ms, 91ms, 191ms})
        if (passed < check_at) return check_at - passed;
    // From then on the time doubles, because an fsync on a busy disk takes seconds.
    return passed < 30s ? passed : std::chrono::microseconds::max();
}

} // namespace

watch_step next_watch_step(
    const watch_facts& facts, const writer_state& writer, std::chrono::microseconds poll_interval
) noexcept {
    if (facts.has_unreported) {
        // The changes can be those of the writer's open transaction, which it is about to report.
        const bool may_be_own = facts.transaction != 0 && facts.transaction == writer.transaction;
        if (may_be_own) return {watch_step::sleep, std::chrono::microseconds(50)};
        return {watch_step::report};
    }
    // Waking for each of the writer's commits would cost a single publisher much processor time.
    if (facts.is_signaled && !writer.is_idle && !writer.requests_check)
        return {watch_step::wait_for_writer, poll_interval};
    if (facts.is_signaled || facts.has_timed_out) return {watch_step::check};
    return {watch_step::wait_for_signal, std::min(time_to_next_check(facts), poll_interval)};
}

} // namespace streamld::store::sqlite
