#include "store/transfer/carrier.hpp"

#include "store/common/refusals.hpp"

#include <algorithm>

namespace streamld::store {

std::optional<std::string> adopt_epoch(const stream_piece& piece, stream_info& current) {
    if (!piece.change || !piece.change->keeps_events) return std::nullopt;
    const stream_bounds& expected = piece.change->before;
    if (current.bounds.epoch != expected.epoch || current.bounds.head != expected.head)
        throw somebody_else_publishes(current.stream);
    current.bounds.epoch = piece.stream.bounds.epoch;
    return adoption_record(expected.epoch, expected.head);
}

std::optional<stream_info> state_after(const stream_piece& piece, const stream_info& current) {
    const stream_bounds& before = current.bounds;
    const stream_bounds& wanted = piece.stream.bounds;
    const bool grows = wanted.head > piece.expected_head;
    // A stream that has never had an event takes the epoch of the piece.
    const bool has_other_events = before.epoch != wanted.epoch && current.last_event_at;
    const bool was_deleted = !current.last_event_at && before.head > wanted.horizon;
    const bool changes_events = grows || !piece.events.empty() || piece.replaced_through > 0;
    if (has_other_events || was_deleted || (changes_events && before.head != piece.expected_head))
        throw somebody_else_publishes(current.stream);
    if (grows && before.is_closed) throw stream_closed(before.head);

    stream_info next = current;
    stream_bounds& after = next.bounds;
    after.epoch = wanted.epoch;
    after.head = std::max(before.head, wanted.head);
    after.horizon = std::max(before.horizon, wanted.horizon);
    after.kept_after = std::max(before.floor(), wanted.floor());
    after.purged_through = std::max(before.purged_through, wanted.purged_through);
    if (wanted.is_closed && !before.is_closed) after.is_abandoned = wanted.is_abandoned;
    after.is_closed |= wanted.is_closed;
    if (after.horizon > before.horizon) after.has_trimmed_snapshot |= wanted.has_trimmed_snapshot;
    if (after.epoch != before.epoch) next.created_at = piece.stream.created_at;
    if (grows) next.last_event_at = std::max(current.last_event_at, piece.stream.last_event_at);
    if (!next.last_event_at && !piece.events.empty())
        next.last_event_at = piece.events.back().created_at;

    const bool is_changed = grows || after.epoch != before.epoch ||
                            after.is_closed != before.is_closed || after.horizon > before.horizon ||
                            after.floor() > before.floor() ||
                            after.purged_through > before.purged_through;
    return is_changed ? std::optional(std::move(next)) : std::nullopt;
}

void add_entries(
    std::vector<journal_entry>& to, const stream_info& before, const stream_info& after
) {
    const offset_t head = after.bounds.head;
    if (head > before.bounds.head && after.last_event_at)
        to.push_back({0, journal_kind::events, after.stream, {}, before.bounds.head, head});
    if (after.bounds.is_closed && !before.bounds.is_closed)
        to.push_back({0, journal_kind::end, after.stream, {}, head, head});
}

} // namespace streamld::store
