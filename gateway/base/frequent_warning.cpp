#include "base/frequent_warning.hpp"

namespace streamld::log {

void frequent_warning::happened(
    std::string_view area, std::string_view message, const field& example
) noexcept {
    constexpr std::chrono::steady_clock::duration interval = std::chrono::minutes{1};
    untold_.fetch_add(1, std::memory_order_relaxed);
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    auto next = next_line_at_.load(std::memory_order_relaxed);
    // Only one of several threads writes the line.
    if (now.count() < next ||
        !next_line_at_.compare_exchange_strong(next, (now + interval).count()))
        return;
    const std::uint64_t times = untold_.exchange(0, std::memory_order_relaxed);
    write(level::warning, area, message, {example, {"times", times}});
}

} // namespace streamld::log
