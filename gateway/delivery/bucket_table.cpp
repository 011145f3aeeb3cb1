#include "delivery/bucket_table.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace streamld {

namespace {

std::int64_t wider_step_ms(std::int64_t step_ms) noexcept {
    using namespace std::chrono_literals;
    constexpr std::array<std::chrono::milliseconds, 15> round_steps{
        5ms, 10ms, 50ms, 100ms, 500ms, 1s, 5s, 10s, 30s, 1min, 5min, 10min, 30min, 1h, 3h};
    const auto* const wider =
        std::ranges::upper_bound(round_steps, std::chrono::milliseconds(step_ms));
    return wider == round_steps.end() ? 2 * step_ms : wider->count();
}

} // namespace

bucket::bucket(const sample& only) noexcept
    : count(only.value ? 1 : 0), nulls(1 - count),
      min(only.value.value_or(std::numeric_limits<double>::max())),
      max(only.value.value_or(std::numeric_limits<double>::lowest())), sum(only.value.value_or(0)),
      first(only), last(only) {}

void bucket::merge(const bucket& later) noexcept {
    count += later.count;
    nulls += later.nulls;
    min = std::min(min, later.min);
    max = std::max(max, later.max);
    sum += later.sum;
    if (later.first.time_ms < first.time_ms) first = later.first;
    if (later.last.time_ms >= last.time_ms) last = later.last;
}

void bucket_table::add(std::size_t series_index, const sample& added) {
    if (has_overflowed()) return;
    if (series_index >= series_.size()) series_.resize(series_index + 1);
    if (!merge_into(series_[series_index], bucket(added)) || is_step_fixed_) return;
    earliest_ms_ = std::min(earliest_ms_, added.time_ms);
    latest_ms_ = std::max(latest_ms_, added.time_ms);
    while (has_overflowed() || (latest_ms_ - start_of(earliest_ms_)) / step_ms_ >= steps_max_)
        widen();
}

std::int64_t bucket_table::start_of(std::int64_t time_ms) const noexcept {
    const std::int64_t remainder = time_ms % step_ms_;
    return time_ms - remainder - (remainder < 0 ? step_ms_ : 0);
}

bool bucket_table::merge_into(series& target, const bucket& added) {
    const std::int64_t start = start_of(added.first.time_ms);
    const std::size_t size = target.size();
    // Most samples arrive in the order of time.
    const auto hint = size == 0 ? target.end() : std::prev(target.end());
    const auto entry = target.try_emplace(hint, start, added);
    const bool is_new = target.size() > size;
    if (is_new)
        ++size_;
    else
        entry->second.merge(added);
    return is_new;
}

void bucket_table::widen() {
    step_ms_ = wider_step_ms(step_ms_);
    size_ = 0;
    for (series& each : series_)
        for (const auto& [start, narrow] : std::exchange(each, {}))
            merge_into(each, narrow);
}

} // namespace streamld
