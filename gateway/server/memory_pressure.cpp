#include "server/memory_pressure.hpp"

#include <algorithm>
#include <cmath>

namespace streamld::app {

namespace {

using namespace std::chrono_literals;

std::int64_t bytes_above(const memory_usage& usage, std::int64_t percent) noexcept {
    return usage.process + usage.sockets - usage.limit / 100 * percent;
}

bool is_above(const memory_usage& usage, std::int64_t percent) noexcept {
    return bytes_above(usage, percent) > 0;
}

eviction choose_eviction(const memory_sample& sample) noexcept {
    if (is_above(sample.usage, 90)) return eviction::urgent;
    if (is_above(sample.usage, 80)) return eviction::stalled;
    if (!sample.has_long_wait || sample.response_bytes <= sample.capacity / 4)
        return eviction::none;
    // Only the budget is short. A slow reader can look stalled, so it is spared unless such readers
    // together hold most of it.
    return sample.small_holder_bytes > sample.response_bytes / 2 ? eviction::stalled
                                                                 : eviction::large_holders;
}

} // namespace

std::size_t budget_capacity(std::int64_t limit) noexcept {
    constexpr std::int64_t idle_process_bytes = std::int64_t{12} << 20U;
    return static_cast<std::size_t>(limit / 3 - std::min(idle_process_bytes, limit / 6));
}

/// Freed memory must not count against anyone, but a trim blocks the threads that allocate.
bool needs_trim(
    const memory_sample& sample, std::int64_t trimmed_bytes, std::chrono::nanoseconds since_trim
) noexcept {
    const memory_usage& usage = sample.usage;
    const bool has_grown = usage.process > trimmed_bytes + usage.limit / 16;
    const bool is_due = (sample.has_long_wait || is_above(usage, 80)) && since_trim >= 500ms;
    return is_above(usage, 50) && (has_grown || is_due);
}

memory_actions choose_actions(const memory_sample& sample) noexcept {
    const memory_usage& usage = sample.usage;
    return {
        .free_bytes = -bytes_above(usage, 85),
        .paces_sends = usage.sockets > usage.limit / (is_above(usage, 70) ? 64 : 8),
        .evicts = choose_eviction(sample),
        .refuses_readers = is_above(usage, 90),
    };
}

/// While memory stays short, the write timeout keeps halving, so the longest stalls end first. TCP
/// reports the progress of a slow reader only in large steps, which can be ten seconds apart.
std::chrono::nanoseconds
stall_timeout(eviction evicts, std::chrono::nanoseconds needed_for) noexcept {
    const bool is_urgent = evicts == eviction::urgent;
    const auto halved = 60s * std::exp2(-needed_for / (is_urgent ? 0.1s : 0.5s));
    return std::max<std::chrono::nanoseconds>(
        std::chrono::duration_cast<std::chrono::nanoseconds>(halved), is_urgent ? 2s : 15s
    );
}

} // namespace streamld::app
