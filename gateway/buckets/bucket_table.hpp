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

    /// The samples of `added` can span an interval; see can_add().
    void add(std::size_t series_index, const bucket& added);

    /// Whether one bucket can hold the samples. An automatic step may widen for that, up to
    /// `assumed_step_max_ms`.
    [[nodiscard]] bool
    can_add(const bucket& added, std::int64_t assumed_step_max_ms) const noexcept;

    /// Changes to the next automatic step. The current step must be one of those.
    void widen();

    /// Possible only with a fixed step.
    [[nodiscard]] bool has_overflowed() const noexcept { return size_ > buckets_max; }

    [[nodiscard]] std::int64_t step_ms() const noexcept { return step_ms_; }

    /// True if add() may have made the step wider than single samples would have.
    [[nodiscard]] bool is_too_wide() const noexcept {
        return step_ms_ == assumed_step_ms_ && spanned_step_ms() < step_ms_;
    }

    /// Returns the widest automatic step at which buckets would lead to the table's correct step.
    /// If buckets_max has caused that step, only narrower buckets can prove it.
    [[nodiscard]] std::int64_t input_step_ms() const noexcept;

    [[nodiscard]] std::size_t size() const noexcept { return size_; }

    [[nodiscard]] const std::vector<series>& all_series() const noexcept { return series_; }

private:
    [[nodiscard]] std::int64_t steps_spanned(std::int64_t step_ms) const noexcept;
    /// The smallest automatic step that `steps_max` allows.
    [[nodiscard]] std::int64_t spanned_step_ms() const noexcept;
    /// Returns true if the series had no bucket for that time.
    bool merge_into(series& target, const bucket& added);

    std::int64_t step_ms_;
    std::int64_t assumed_step_ms_ = 0; // The last step that only a wide bucket has required.
    std::int64_t steps_max_;
    bool is_step_fixed_;
    std::vector<series> series_;
    std::size_t size_ = 0;
    std::int64_t earliest_ms_ = std::numeric_limits<std::int64_t>::max();
    std::int64_t latest_ms_ = std::numeric_limits<std::int64_t>::min();
};

} // namespace streamld
