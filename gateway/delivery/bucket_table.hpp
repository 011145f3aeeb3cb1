#pragma once
// Reduces the samples of several series to buckets of time (docs/reference/buckets.md). Buckets
// start at multiples of the step. Each automatic step is a multiple of the one before, so the table
// can widen its buckets exactly, and needs no second pass to find the extent of the data. A value.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

namespace streamld {

struct sample {
    std::int64_t time_ms = 0;
    std::optional<double> value; // Empty for null.
};

struct bucket {
    explicit bucket(const sample& only) noexcept;

    /// Of two samples with the same time, that of `later` counts as the newer one.
    void merge(const bucket& later) noexcept;

    std::int64_t count; // Of numbers.
    std::int64_t nulls;
    double min;
    double max;
    long double sum; // Its larger exponent cannot overflow.
    sample first;
    sample last;
};

class bucket_table {
public:
    using series = std::map<std::int64_t, bucket>; // By start.

    /// Of all series together. It bounds the memory and the response.
    static constexpr std::size_t buckets_max = 50'000;

    /// Without `fixed_step_ms`, the step is the smallest for which the samples span at most
    /// `steps_max` steps, which must be at least 2.
    bucket_table(std::optional<std::int64_t> fixed_step_ms, std::int64_t steps_max) noexcept
        : step_ms_(fixed_step_ms.value_or(1)), steps_max_(steps_max),
          is_step_fixed_(fixed_step_ms.has_value()) {}

    void add(std::size_t series_index, const sample& added);

    /// Possible only with a fixed step.
    [[nodiscard]] bool has_overflowed() const noexcept { return size_ > buckets_max; }

    [[nodiscard]] std::int64_t step_ms() const noexcept { return step_ms_; }

    [[nodiscard]] const std::vector<series>& all_series() const noexcept { return series_; }

private:
    [[nodiscard]] std::int64_t start_of(std::int64_t time_ms) const noexcept;
    /// Returns true if the series had no bucket for that time.
    bool merge_into(series& target, const bucket& added);
    void widen();

    std::int64_t step_ms_;
    std::int64_t steps_max_;
    bool is_step_fixed_;
    std::vector<series> series_;
    std::size_t size_ = 0;
    std::int64_t earliest_ms_ = std::numeric_limits<std::int64_t>::max();
    std::int64_t latest_ms_ = std::numeric_limits<std::int64_t>::min();
};

} // namespace streamld
