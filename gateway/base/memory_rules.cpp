#include "base/memory_rules.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t short_batch_bytes_max = std::size_t{512} << 10U;

std::size_t capacity_for(memory_use use, std::size_t growth, const memory_state& state) noexcept {
    if (use == memory_use::window) return state.capacity / 4;
    if (use == memory_use::paused) {
        // The other uses must still be able to fill the budget, and exceed it by a quarter.
        const std::size_t wanted = std::max(state.total, state.capacity) + state.capacity / 4;
        const bool has_room = std::cmp_less_equal(wanted + growth, state.total_max);
        return has_room ? 2 * state.capacity : state.capacity / 2;
    }
    return state.capacity - std::min(state.total - state.used, state.capacity / 4 * 3);
}

/// The verdict on a demand that competes with others of its use.
memory_verdict decide_in_use(
    const memory_demand& demand, std::size_t growth, std::size_t capacity, const memory_state& state
) noexcept {
    using enum memory_verdict;
    const bool is_upload = demand.use == memory_use::large_request;
    const bool must_finish = is_upload || has_begun(demand.use, state.held);
    if (state.used + growth <= capacity)
        return state.is_next || must_finish ? fits : behind_waiters;

    const std::size_t extended = capacity + state.capacity / 8;
    const bool is_short = is_upload && demand.bytes <= short_batch_bytes_max;
    if (is_short && state.used >= extended &&
        state.used - state.overdraft_bytes + growth <= extended)
        return short_batch;
    if (!state.is_next) return behind_waiters;
    if (!must_finish) return full;
    const bool may_take_over =
        state.overdraft == overdraft_state::turn_over && state.used < extended;
    return state.overdraft == overdraft_state::free || may_take_over ? takes_overdraft
                                                                     : overdraft_taken;
}

} // namespace

memory_verdict decide_memory(const memory_demand& demand, const memory_state& state) noexcept {
    using enum memory_verdict;
    if (demand.bytes + demand.copies <= state.held) return already_held;
    if (state.is_alone && shares_capacity(demand.use)) return alone;
    const std::size_t growth = demand.bytes + demand.copies - state.held;
    const bool is_near_limit = std::cmp_greater(state.total + growth, state.total_max);
    if (is_near_limit && !is_small(demand.use) && demand.use != memory_use::paused)
        return over_measured_limit;
    if (state.used == state.held) return alone_in_use;
    if (state.overdraft == overdraft_state::own) return holds_overdraft;
    if (demand.use == memory_use::response && demand.bytes <= small_bytes_max) return small_batch;
    const std::size_t capacity =
        is_near_limit ? state.capacity / 8 : capacity_for(demand.use, growth, state);
    return decide_in_use(demand, growth, capacity, state);
}

} // namespace streamld
