#pragma once
// Takes the events of a range in framing::scanned, one page at a time, and adds their samples to
// the result. It can also record them as a segment for the cache. bucket_reader drives it. Single
// thread.

#include "buckets/bucket_summary.hpp"
#include "hub/common/scanned_page.hpp"
#include "hub/views/view.hpp"
#include "store/common/read_verdict.hpp"

#include <optional>
#include <string>

namespace streamld {

/// The events of a range. With the selection, the members before the places form the cache's key.
struct bucket_range {
    std::string name;                 // Of the stream or the pattern.
    std::string epoch;                // Of the stream or the journal.
    std::vector<std::string> granted; // For a pattern, what the client may read.
    view_options filter;
    range_place from;
    range_place to;
    bool may_skip_start = false; // A trim can remove the first events without causing a gap.
    // As in the journal_position of a pattern's start.
    std::int64_t began = 0;
    std::int64_t since = 0;

    /// Lost events are older than the first one that is left, so they may all precede `since`.
    [[nodiscard]] bool is_affected_by(const journal_loss& loss) const noexcept {
        return loss.position > began || loss.next_event_ms >= since;
    }
};

struct bucket_result {
    bucket_summary summary;
    store::omissions omitted = {};
    std::optional<read_signal> gap = {};
};

class bucket_sink final : public sink {
public:
    /// The references must outlive the sink.
    bucket_sink(
        const sample_selection& selection,
        bucket_result& result,
        const bucket_range& range,
        std::size_t segment_bytes_max
    )
        : selection_(selection), result_(result), range_(range),
          rows_max_(segment_bytes_max * 3 / 4 / sizeof(segment_summary::row)) {}

    /// The following pages belong to a new segment.
    void begin_segment(bool records);

    /// Makes the sink ready for one page. It ignores the events after `stop`.
    void accept_page(range_place stop) noexcept;

    /// Measures the work for the segment so far in small events, without the places it has passed.
    [[nodiscard]] std::int64_t segment_work() const noexcept { return work_; }

    /// A pattern's segment lists its streams, so it should have several events of each.
    [[nodiscard]] bool may_end_segment() const noexcept;

    /// Returns nothing if the segment was not recorded, or if it may lack events.
    [[nodiscard]] std::optional<segment_summary> finish_segment(range_place from, range_place to);

    /// Returns the segment with the widest buckets that still suit the result, if those are fewer.
    [[nodiscard]] std::optional<segment_summary> coarsen(const segment_summary& segment) const;

    [[nodiscard]] bool is_ready() const noexcept override { return is_ready_; }

    [[nodiscard]] bool wants_more() const noexcept override {
        return !result_.summary.table().has_overflowed();
    }

    void frames(const frame_slice& slice) override;
    std::size_t scan(const scanned_page& page) override;

    void moved(offset_t /*scanned*/) override { is_ready_ = false; }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) result_.gap = signal;
    }

    void late_gap(const read_signal& /*gap*/) override {
        result_.omitted.add_if(true, store::omission::trimmed);
    }

private:
    [[nodiscard]] bucket_summary empty_segment() const;
    void limit_buckets(bucket_table& table, std::int64_t step_max_ms) const;
    void note_source(const scanned_entry& entry);
    [[nodiscard]] bool matches(const store::event_view& event) const;
    void add(std::string_view stream, const store::event_view& event);

    const sample_selection& selection_;
    sample_extractor extractor_{selection_};
    bucket_result& result_;
    const bucket_range& range_;
    const std::size_t rows_max_; // This leaves room for the labels.
    event_samples samples_;      // A buffer.
    range_place stop_;
    bool is_ready_ = false;
    std::int64_t work_ = 0;
    std::uint64_t segment_number_ = 0;
    std::optional<bucket_summary> recorded_;
    journal_sources sources_;
    std::vector<journal_loss> losses_;
    bool is_inside_slice_ = false;
    std::int64_t result_step_ms_ = 1; // As of the page's start.
    bool has_wanted_samples_ = false; // The segment has samples in the result's period.
};

} // namespace streamld
