#include "buckets/bucket_summary.hpp"

#include "base/heap_bytes.hpp"

#include <algorithm>

namespace streamld {

void segment_summary::drop_rows() noexcept {
    has_rows = false;
    groups = std::vector<std::string>();
    rows = std::vector<row>();
}

std::size_t segment_summary::memory() const noexcept {
    constexpr std::size_t map_node_bytes = 4 * sizeof(void*);
    std::size_t bytes = cached_object_bytes<segment_summary>() + heap_bytes(rows);
    bytes += heap_bytes(groups) + heap_bytes(losses);
    for (const journal_loss& loss : losses)
        bytes += heap_bytes(loss.stream);
    for (const std::string& labels : groups)
        bytes += heap_bytes(labels);
    for (const auto& source : sources)
        bytes += allocation_bytes(map_node_bytes + sizeof source) + heap_bytes(source.first) +
                 heap_bytes(source.second.epoch);
    return bytes;
}

bool bucket_summary::add(const event_samples& event) {
    if (!event.time_ms) ++untimed_events_;
    if (!event.time_ms || !period_.contains(*event.time_ms, *event.time_ms)) return false;
    earliest_ms_ = std::min(earliest_ms_, *event.time_ms);
    latest_ms_ = std::max(latest_ms_, *event.time_ms);
    if (const auto first_series = find_or_add_group(event.labels))
        for (const auto& [field, value] : event.values)
            table_.add(*first_series + field, bucket({*event.time_ms, value}));
    return true;
}

std::optional<std::size_t> bucket_summary::find_or_add_group(const std::string& labels) {
    constexpr std::size_t labels_bytes_max = 4096;
    if (const auto found = groups_.find(labels); found != groups_.end()) return found->second;
    if (groups_.size() < groups_max_ && labels.size() <= labels_bytes_max)
        return groups_.emplace(labels, groups_.size() * fields_).first->second;
    has_omitted_groups_ = true;
    return std::nullopt;
}

merge_result
bucket_summary::merge(const segment_summary& segment, std::int64_t assumed_step_max_ms) {
    if (period_.overlaps(segment.earliest_ms, segment.latest_ms)) {
        if (!segment.has_rows) return merge_result::needs_events;
        const merge_result result = merge_rows(segment, assumed_step_max_ms);
        if (result != merge_result::merged) return result;
        earliest_ms_ = std::min(earliest_ms_, segment.earliest_ms);
        latest_ms_ = std::max(latest_ms_, segment.latest_ms);
    }
    untimed_events_ += segment.untimed_events;
    return merge_result::merged;
}

merge_result bucket_summary::merge_rows(const segment_summary& segment, std::int64_t step_max_ms) {
    std::vector<const segment_summary::row*> wanted;
    std::vector<bool> is_wanted_group(segment.groups.size());
    for (const segment_summary::row& row : segment.rows) {
        const std::int64_t first_ms = row.samples.first.time_ms;
        const std::int64_t last_ms = row.samples.last.time_ms;
        if (!period_.overlaps(first_ms, last_ms)) continue;
        if (!period_.contains(first_ms, last_ms)) return merge_result::needs_events;
        if (!table_.can_add(row.samples, step_max_ms)) return merge_result::too_coarse;
        wanted.push_back(&row);
        is_wanted_group[row.group] = true;
    }
    // The limit keeps the groups that come first within the period. The segment knows only the
    // order in which they come in all of its events.
    if (wanted.size() < segment.rows.size() && groups_.size() < groups_max_) {
        std::size_t groups = groups_.size();
        for (std::size_t group = 0; group < segment.groups.size(); ++group)
            if (is_wanted_group[group] && !groups_.contains(segment.groups[group])) ++groups;
        if (groups > groups_max_) return merge_result::needs_events;
    }
    std::vector<std::optional<std::size_t>> first_series(segment.groups.size());
    for (std::size_t group = 0; group < segment.groups.size(); ++group)
        if (is_wanted_group[group]) first_series[group] = find_or_add_group(segment.groups[group]);
    for (const segment_summary::row* row : wanted)
        if (const auto first = first_series[row->group])
            table_.add(*first + row->field, row->samples);
    return merge_result::merged;
}

segment_summary bucket_summary::to_segment(range_place from, range_place to) const {
    segment_summary segment{
        .from = from,
        .to = to,
        .untimed_events = untimed_events_,
        .earliest_ms = earliest_ms_,
        .latest_ms = latest_ms_,
        .has_rows = !has_omitted_groups_ && !table_.has_overflowed(),
        .step_ms = table_.step_ms()};
    if (!segment.has_rows) return segment;
    segment.groups.resize(groups_.size());
    for (const auto& [labels, first_series] : groups_)
        segment.groups[first_series / fields_] = labels;
    segment.rows.reserve(table_.size());
    for (std::uint32_t series = 0; series < table_.all_series().size(); ++series) {
        const auto fields = static_cast<std::uint32_t>(fields_);
        for (const auto& [start_ms, samples] : table_.all_series()[series])
            segment.rows.push_back({series / fields, series % fields, samples});
    }
    return segment;
}

} // namespace streamld
