#pragma once
// Reads the events of one stream, including the staged ones. backend/ describes the results. The
// functions must run in the transaction that read the stream's row, on the connection's thread.

#include "store/sqlite/stream_table.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] event_page
read_events(connection& db, const stream_row& stream, const read_request& request);

[[nodiscard]] std::vector<std::uint32_t>
payload_sizes(connection& db, const stream_row& stream, offset_t after, offset_t through);

/// In milliseconds since 1970. An event whose row is missing counts as older than all others.
[[nodiscard]] std::int64_t time_of_event(connection& db, const stream_row& stream, offset_t offset);

/// The first event that is not older than `moment`, as in log_reader::find_moments().
[[nodiscard]] offset_t first_since(connection& db, const stream_row& stream, std::int64_t moment);

/// The cursor after which `count` events follow. An empty key matches every event.
[[nodiscard]] offset_t
before_last(connection& db, const stream_row& stream, offset_t count, const std::string& key);

/// The newest snapshot that is not trimmed, up to `through`. An empty key matches every event.
[[nodiscard]] std::optional<offset_t>
newest_snapshot(connection& db, const stream_row& stream, offset_t through, const std::string& key);

/// The id of a key's newest event in a range of ids, ignoring staged events and the newest
/// `skipped`.
[[nodiscard]] std::optional<std::int64_t> newest_of_key(
    connection& db,
    std::string_view key,
    std::int64_t after,
    std::int64_t through,
    std::int64_t skipped = 0
);

/// Selects the id and the payload size of the unstaged events in a range of ids.
[[nodiscard]] row_scope query_sizes(connection& db, std::int64_t after, std::int64_t through);

/// The stream's staged events in the given range, in ascending order.
[[nodiscard]] event_page staged_events(
    connection& db, const stream_row& stream, offset_t after, offset_t through = offset_max
);

} // namespace streamld::store::sqlite
