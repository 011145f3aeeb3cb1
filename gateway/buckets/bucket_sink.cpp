#include "buckets/bucket_sink.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t segment_groups_max = 1024;
constexpr std::size_t segment_sources_max = 3584;
constexpr std::size_t segment_events_min = 4096;
constexpr std::size_t segment_events_max = 16384;
constexpr std::size_t small_event_bytes = 256;
constexpr std::int64_t any_step_ms = std::numeric_limits<std::int64_t>::max();

} // namespace

/// A segment keeps a few more buckets than its first read needs, so that it suits wider screens and
/// shorter periods too.
void bucket_sink::limit_buckets(bucket_table& table, std::int64_t step_max_ms) const {
    constexpr std::size_t buckets_wanted = 64;
    // Samples on both sides of 1970 never share a bucket, so a series can always need two.
    while (table.size() > std::max(buckets_wanted, 2 * table.all_series().size()) &&
           (table.step_ms() < step_max_ms || table.size() > rows_max_) && !table.has_overflowed())
        table.widen();
}

bucket_summary bucket_sink::empty_segment() const {
    return {bucket_table(1, 0), {}, selection_.series_per_group(), segment_groups_max};
}

void bucket_sink::begin_segment(bool records) {
    ++segment_number_;
    work_ = 0;
    has_wanted_samples_ = false;
    sources_.clear();
    losses_.clear();
    recorded_.reset();
    if (records) recorded_ = empty_segment();
}

void bucket_sink::accept_page(range_place stop) noexcept {
    stop_ = stop;
    is_ready_ = true;
    result_step_ms_ = result_.summary.table().input_step_ms();
}

void bucket_sink::frames(const frame_slice& slice) {
    // A reader of a mirror's copy can continue in a new epoch.
    if (slice.block->epoch() != range_.epoch) recorded_.reset();
    for (std::size_t i = slice.from; i < slice.to && slice.block->sequence(i) <= stop_.first; ++i)
        add(slice.block->stream(), slice.block->event(i));
}

std::size_t bucket_sink::scan(const scanned_page& page) {
    is_ready_ = false;
    is_inside_slice_ = page.is_continued;
    if (page.is_outdated) recorded_.reset();
    std::size_t matched = 0;
    for (const scanned_entry& entry : page.entries) {
        if (range_place(entry.position, entry.after) >= stop_) break;
        note_source(entry);
        work_ += std::ssize(entry.events);
        for (const store::event_view& event : entry.events) {
            if (range_place(entry.position, event.offset) > stop_ || !matches(event)) continue;
            add(entry.stream->name, event);
            ++matched;
        }
    }
    return matched;
}

/// Records the entry's stream, and reports the events that it had lost when they were read.
void bucket_sink::note_source(const scanned_entry& entry) {
    scanned_stream& stream = *entry.stream;
    const store::stream_bounds& bounds = stream.page.bounds;
    if (recorded_ && std::exchange(stream.mark, segment_number_) != segment_number_)
        sources_.insert({stream.name, {bounds.epoch, std::max(entry.after, bounds.horizon)}});
    if (bounds.horizon <= entry.after) return;
    journal_loss loss{entry.position, stream.name, entry.after};
    if (!entry.events.empty()) loss.next_event_ms = entry.events.front().created_at_ms();
    if (range_.is_affected_by(loss))
        result_.omitted.add(store::judge_read({.position = entry.after}, bounds).omitted);
    if (bounds.horizon > entry.through) recorded_.reset(); // A later read has no such entry.
    if (recorded_) losses_.push_back(std::move(loss));
}

bool bucket_sink::matches(const store::event_view& event) const {
    const view_options& filter = range_.filter;
    return filter.matches_key(event.key) &&
           (filter.conditions.empty() || payload_matcher(event).meets(filter.conditions));
}

bool bucket_sink::may_end_segment() const noexcept {
    const std::size_t wanted =
        std::clamp(8 * sources_.size(), segment_events_min, segment_events_max);
    return !is_inside_slice_ || sources_.size() >= segment_sources_max ||
           std::cmp_greater_equal(work_, wanted);
}

void bucket_sink::add(std::string_view stream, const store::event_view& event) {
    work_ += static_cast<std::int64_t>(event.payload.size() / small_event_bytes);
    const time_period& period = recorded_ ? recorded_->period() : result_.summary.period();
    if (!extractor_.extract(period, stream, event, samples_)) return;
    has_wanted_samples_ |= result_.summary.add(samples_);
    if (!recorded_) return;
    recorded_->add(samples_);
    limit_buckets(recorded_->table(), has_wanted_samples_ ? result_step_ms_ : any_step_ms);
}

std::optional<segment_summary> bucket_sink::finish_segment(range_place from, range_place to) {
    if (!recorded_) return std::nullopt;
    segment_summary segment = recorded_->to_segment(from, to);
    segment.sources = std::move(sources_);
    segment.losses = std::move(losses_);
    return segment;
}

std::optional<segment_summary> bucket_sink::coarsen(const segment_summary& segment) const {
    const std::int64_t step_max_ms = result_.summary.table().input_step_ms();
    if (!segment.has_rows || segment.step_ms >= step_max_ms) return std::nullopt;
    bucket_summary wider = empty_segment();
    while (wider.table().step_ms() < segment.step_ms)
        wider.table().widen();
    wider.merge(segment, segment.step_ms);
    limit_buckets(wider.table(), step_max_ms);
    if (wider.table().size() == segment.rows.size()) return std::nullopt;
    segment_summary smaller = wider.to_segment(segment.from, segment.to);
    smaller.sources = segment.sources;
    smaller.losses = segment.losses;
    smaller.read_began_at = segment.read_began_at;
    smaller.scanned_at = segment.scanned_at;
    return smaller;
}

} // namespace streamld
