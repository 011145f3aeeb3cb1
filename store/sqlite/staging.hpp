#pragma once
// The staging table. Appending to streamld_event dirties several pages per stream, so a commit to
// many streams appends to streamld_staged_event instead. A stream's staged events are linked from
// newest to oldest, and a later merge moves them all at once. A merge only unlinks the staged rows,
// because deleting them would dirty one page each; they are deleted from the front of the table.
//
// The stream's row always has the true head, and points to the newest staged event. Every reader,
// including a SQL view, follows the links and never scans the table. Sorting or combining the
// updates of the heads saves no work, and deferring them would make other processes scan the table.
// One permanent log for all streams would write less, but replay a stream several times more
// slowly.
//
// A SQL publish, an import, a retry and a trim of staged events merge the stream first, so that
// they need to know only one table. If a user has a trigger on one of the store's tables, each
// publish is written alone, and staging never starts. The trigger could publish, and make the
// writer's cached heads wrong.
//
// The functions run in the caller's transaction, on the connection's thread.

#include "store/sqlite/stream_table.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

/// Staging starts if a commit has this many streams, and the stream had an event within
/// staging_limits::seconds(). Otherwise, writing an event twice saves nothing.
inline constexpr std::size_t staged_group_streams_min = 4;
/// A commit's writes to a stream that exceed one of these two limits fill their own pages.
inline constexpr std::int64_t staged_commit_events_max = 16;
inline constexpr std::size_t staged_payload_bytes_max = 2048;
/// This bounds the work of a read and of a merge.
inline constexpr std::int64_t staged_stream_events_max = 128;
/// A stream with fewer staged events than this shares its pages with others. It is merged together
/// with those in its block of IDs.
inline constexpr std::int64_t staged_few_events = 16;
inline constexpr std::int64_t staged_block_streams = 64;
/// The lowest values of staging_limits.
inline constexpr std::int64_t staged_rows_target = 65536;
inline constexpr std::int64_t staged_seconds_max = 10;
inline constexpr std::size_t staged_copies_bytes_max = std::size_t{32} << 20; // Of all streams.

/// If the table has more or older rows, each commit merges the streams at its front, and so does an
/// idle writer. That spreads the work over many commits, and removes the rows of deleted streams.
struct staging_limits {
    /// A merge of fewer events saves little, so the table grows with the streams that use it.
    static constexpr std::int64_t rows_per_stream = 5;

    std::int64_t streams = 0;

    [[nodiscard]] std::int64_t rows() const noexcept {
        return std::max(staged_rows_target, rows_per_stream * streams);
    }

    [[nodiscard]] std::int64_t seconds() const noexcept {
        return staged_seconds_max * rows() / staged_rows_target;
    }
};

/// Calls `visit` with the row of each staged event after `after`, from newest to oldest.
template <class Visit>
void walk_staged(connection& db, const stream_row& stream, offset_t after, Visit visit) {
    constexpr const char* sql = R"(
        SELECT id, created_at, millisecond, is_snapshot, 1, content_type, key, attributes, payload,
            previous_slot, token, fingerprint, first
        FROM streamld_staged_event
        WHERE slot = ?1)";
    after = std::max(after, stream.merged_head());
    std::int64_t slot = stream.last_staged;
    for (offset_t offset = stream.info.bounds.head; offset > after; --offset) {
        const auto row = db.query(sql, slot);
        if (!row->step() || row->integer(0) != stream.event_id(offset))
            throw storage_fault(errc::corrupt, "a staged event is missing");
        slot = row->integer(9);
        visit(*row);
    }
}

} // namespace streamld::store::sqlite
