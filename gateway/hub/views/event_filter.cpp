#include "hub/views/event_filter.hpp"

#include <bit>
#include <utility>

namespace streamld {

filter_batch::filter_batch(origin from, const frame_block& stored) : origin_(from) {
    decoded_.reserve(stored.size());
    for (std::size_t i = 0; i < stored.size(); ++i)
        decoded_.push_back(stored.event(i));
    events_ = decoded_;
}

bool filter_batch::meets(std::size_t index, const std::vector<payload_condition>& conditions) {
    cache_.resize(events_.size());
    auto& payload = cache_[index].payload;
    if (!payload) payload.emplace(events_[index]);
    return payload->meets(conditions);
}

row_number filter_batch::row_of(std::size_t index) {
    cache_.resize(events_.size());
    auto& row = cache_[index].row;
    if (!row) row = origin_.rows.find_or_add(origin_.scope, origin_.stream, events_[index].key);
    return *row;
}

std::optional<store::event_view>
event_filter::apply(const view_options& view, filter_batch& batch, std::size_t index) {
    const store::event_view& event = batch.events_[index];
    if (!view.matches_key(event.key)) return std::nullopt;
    if (view.omits_deleted_rows && batch.origin_.is_table_load && is_tombstone(event))
        return std::nullopt;
    const bool is_match = view.conditions.empty() || batch.meets(index, view.conditions);
    if (!view.sends_removals || event.key.empty() || batch.origin_.is_table_load)
        return is_match ? std::optional(event) : std::nullopt;

    const bool was_removed = exchange_removed(batch.row_of(index), !is_match);
    if (is_match) return event;
    if (was_removed) return std::nullopt;
    auto removal = event;
    removal.payload = "null";
    removal.content_type = store::tombstone_content_type;
    removal.is_snapshot = false;
    removal.is_checked = true;
    return removal;
}

bool event_filter::exchange_removed(row_number row, bool is_removed) {
    if (std::exchange(generation_, row.generation) != row.generation) reset();
    if (row.index >= is_removed_.size()) is_removed_.resize(std::bit_ceil(row.index + 1));
    const bool was_removed = is_removed_[row.index];
    is_removed_[row.index] = is_removed;
    return was_removed;
}

} // namespace streamld
