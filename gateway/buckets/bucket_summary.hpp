#pragma once
// The buckets of consecutive events, by group. A group is the events with equal labels. Adding a
// segment gives the same result as adding its events, apart from the rounding of sums. A value.

#include "buckets/bucket_table.hpp"
#include "buckets/sample_extractor.hpp"
#include "hub/common/sink.hpp"

#include <chrono>
#include <map>
#include <string>
#include <vector>

namespace streamld {

struct journal_source {
    std::string epoch;
    store::offset_t after = 0; // The segment has the stream's events that follow this one.
};

/// By stream. They show a later read whether events of the segment have been removed.
using journal_sources = std::map<std::string, journal_source>;

/// An entry whose first events had already been trimmed.
struct journal_loss {
    std::int64_t position = 0;
    std::string stream;
    store::offset_t after = 0;
    std::int64_t next_event_ms = std::numeric_limits<std::int64_t>::max(); // Within the entry.
};

/// The summary of a part of a range, for any period and any limit of groups. It is immutable once
/// it is in the cache.
struct segment_summary {
    struct row {
        std::uint32_t group = 0;
        std::uint32_t field = 0;
        bucket samples;
    };

    range_place from; // Exclusive.
    range_place to;
    journal_sources sources = {}; // Only for a pattern.
    std::int64_t untimed_events = 0;
    std::int64_t earliest_ms = 0;
    std::int64_t latest_ms = 0;
    // False if there were too many labels. The summary then only shows when to skip the events.
    bool has_rows = true;
    std::int64_t step_ms = 1;
    std::vector<std::string> groups = {}; // Their labels, in the order of their first events.
    std::vector<row> rows = {};
    std::vector<journal_loss> losses = {}; // Of the sources.
    // Identifies the read that scanned it.
    std::chrono::steady_clock::time_point read_began_at = {};
    std::chrono::steady_clock::time_point scanned_at = {};

    void drop_rows() noexcept;
    [[nodiscard]] std::size_t memory() const noexcept;
};

enum class merge_result { merged, too_coarse, needs_events };

class bucket_summary {
public:
    bucket_summary(
        bucket_table empty, time_period period, std::size_t fields, std::size_t groups_max
    )
        : table_(std::move(empty)), period_(period), fields_(fields), groups_max_(groups_max) {}

    /// Returns true if the event has a time in the period.
    bool add(const event_samples& event);

    /// Changes nothing unless the result is `merged`. An automatic step can become wider than the
    /// samples require, up to `assumed_step_max_ms`; see bucket_table::is_too_wide().
    merge_result merge(const segment_summary& segment, std::int64_t assumed_step_max_ms);

    /// Returns all buckets as a segment. The period must be unlimited.
    [[nodiscard]] segment_summary to_segment(range_place from, range_place to) const;

    [[nodiscard]] bucket_table& table() noexcept { return table_; }

    [[nodiscard]] const bucket_table& table() const noexcept { return table_; }

    [[nodiscard]] const time_period& period() const noexcept { return period_; }

    /// Maps labels to the index of the first field's series. Those of the other fields follow.
    [[nodiscard]] const std::map<std::string, std::size_t>& groups() const noexcept {
        return groups_;
    }

    [[nodiscard]] bool has_omitted_groups() const noexcept { return has_omitted_groups_; }

    [[nodiscard]] std::int64_t untimed_events() const noexcept { return untimed_events_; }

private:
    [[nodiscard]] std::optional<std::size_t> find_or_add_group(const std::string& labels);
    [[nodiscard]] merge_result merge_rows(const segment_summary& segment, std::int64_t step_max_ms);

    bucket_table table_;
    time_period period_;
    std::size_t fields_;
    std::size_t groups_max_;
    std::map<std::string, std::size_t> groups_;
    bool has_omitted_groups_ = false;
    std::int64_t untimed_events_ = 0;
    // Of all samples in the period, including those of omitted groups.
    std::int64_t earliest_ms_ = std::numeric_limits<std::int64_t>::max();
    std::int64_t latest_ms_ = std::numeric_limits<std::int64_t>::min();
};

} // namespace streamld
