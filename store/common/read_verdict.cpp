#include "store/common/read_verdict.hpp"

#include <algorithm>

namespace streamld::store {

read_verdict judge_read(const reader_state& reader, const stream_bounds& bounds) noexcept {
    const bool is_table = reader.kind != reader_kind::log;
    const offset_t floor = bounds.floor();
    const offset_t known = std::max(reader.position, reader.latest_through);

    // A stream that does not exist has no epoch, so this also detects a deletion.
    if (!reader.epoch.empty() && reader.epoch != bounds.epoch) return {verdict::foreign};
    // The table was empty because its stream was deleted, and a restore has brought its rows back.
    if (is_table && bounds.exists && floor < reader.deleted_head) return {verdict::foreign};
    if (known > bounds.head) return {reader.may_skip ? verdict::resolvable : verdict::ahead};

    omissions omitted;
    bool is_gap = false;
    if (is_table) {
        // A tombstone up to latest_through is not needed, because the reader got no older event of
        // that key.
        const bool misses_changes = std::max(floor, bounds.purged_through) > known;
        const bool misses_rows = reader.position < std::min(floor, reader.latest_through);
        omitted.add_if(misses_changes, omission::trimmed);
        omitted.add_if(misses_rows, omission::rows_lost);
        // In a compacted stream, `oldestAvailable` does not reveal missed changes to a page's
        // reader.
        is_gap = reader.may_skip
                     ? misses_changes && floor < bounds.horizon
                     : misses_changes || (misses_rows && reader.kind == reader_kind::table);
    } else {
        const offset_t skipped_through = std::min(bounds.horizon, reader.through);
        omitted.add_if(known < std::min(floor, skipped_through), omission::trimmed);
        omitted.add_if(std::max(known, floor) < skipped_through, omission::compacted);
        is_gap = !reader.may_skip && !omitted.empty();
    }
    return {is_gap ? verdict::trimmed : verdict::resolvable, omitted};
}

verdict judge(offset_t after, const std::string& epoch, const stream_bounds& bounds) noexcept {
    return judge_read({.position = after, .epoch = epoch}, bounds).gap;
}

} // namespace streamld::store
