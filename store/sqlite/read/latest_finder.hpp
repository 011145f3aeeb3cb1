#pragma once
// Finds the newest event of each key of a stream. It skips from key to key in the index, or scans
// the events if there are few. It runs in the caller's transaction, on the connection's thread.

#include "store/sqlite/stream_table.hpp"

namespace streamld::store::sqlite {

/// As log_reader::find_latest().
[[nodiscard]] latest_offsets
find_latest(connection& db, const stream_row& stream, const latest_request& request);

/// As log_reader::read(), for a request with `table_keys_max`.
[[nodiscard]] event_page
read_small_table(connection& db, const stream_row& stream, read_request request);

} // namespace streamld::store::sqlite
