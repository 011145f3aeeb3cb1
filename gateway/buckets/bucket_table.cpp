#include "buckets/bucket_table.hpp"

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

std::int64_t start_of(std::int64_t time_ms, std::int64_t step_ms) noexcept {
    const std::int64_t remainder = time_ms % step_ms;
    return time_ms - remainder - (remainder < 0 ? step_ms : 0);
}

bool fits_one_step(const bucket& samples, std::int64_t step_ms) noexcept {
    return samples.first.time_ms == samples.last.time_ms ||
           samples.last.time_ms - start_of(samples.first.time_ms, step_ms) < step_ms;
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

void bucket_table::add(std::size_t series_index, const bucket& added) {
    if (has_overflowed()) return;
    if (series_index >= series_.size()) series_.resize(series_index + 1);
    earliest_ms_ = std::min(earliest_ms_, added.first.time_ms);
    latest_ms_ = std::max(latest_ms_, added.last.time_ms);
    while (!fits_one_step(added, step_ms_)) {
        widen();
        assumed_step_ms_ = step_ms_;
    }
    if (!merge_into(series_[series_index], added) || is_step_fixed_) return;
    while (has_overflowed() || steps_spanned(step_ms_) > steps_max_)
        widen();
}

bool bucket_table::can_add(const bucket& added, std::int64_t assumed_step_max_ms) const noexcept {
    for (std::int64_t step_ms = step_ms_; !fits_one_step(added, step_ms);) {
        step_ms = wider_step_ms(step_ms);
        if (is_step_fixed_ || step_ms > assumed_step_max_ms) return false;
    }
    return true;
}

std::int64_t bucket_table::input_step_ms() const noexcept {
    const auto suffices = [this](std::int64_t step_ms) {
        if (is_step_fixed_) return step_ms_ % step_ms == 0;
        const auto buckets = series_.size() * static_cast<std::size_t>(steps_spanned(step_ms));
        return step_ms < step_ms_ && buckets > buckets_max;
    };
    std::int64_t step_ms = is_step_fixed_ ? 1 : spanned_step_ms();
    while (suffices(wider_step_ms(step_ms)))
        step_ms = wider_step_ms(step_ms);
    return step_ms;
}

std::int64_t bucket_table::steps_spanned(std::int64_t step_ms) const noexcept {
    return size_ == 0 ? 0 : (latest_ms_ - start_of(earliest_ms_, step_ms)) / step_ms + 1;
}

std::int64_t bucket_table::spanned_step_ms() const noexcept {
    std::int64_t step_ms = 1;
    while (steps_spanned(step_ms) > steps_max_)
        step_ms = wider_step_ms(step_ms);
    return step_ms;
}

bool bucket_table::merge_into(series& target, const bucket& added) {
    const std::int64_t time_ms = added.first.time_ms;
    // Most samples arrive in the order of time, and belong to the last bucket.
    auto entry = target.empty() ? target.end() : std::prev(target.end());
    if (target.empty() || time_ms < entry->first || time_ms - entry->first >= step_ms_) {
        const std::size_t size = target.size();
        entry = target.try_emplace(target.end(), start_of(time_ms, step_ms_), added);
        if (target.size() > size) {
            ++size_;
            return true;
        }
    }
    entry->second.merge(added);
    return false;
}

void bucket_table::widen() {
    step_ms_ = wider_step_ms(step_ms_);
    size_ = 0;
    for (series& each : series_)
        for (const auto& [start, narrow] : std::exchange(each, {}))
            merge_into(each, narrow);
}

} // namespace streamld
