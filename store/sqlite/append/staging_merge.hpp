#pragma once
// Moves staged events to their tables; see staging.hpp. The functions run in the caller's
// transaction.

#include "store/sqlite/append/staged_copies.hpp"
#include "store/sqlite/staging.hpp"

#include <functional>

namespace streamld::store::sqlite {

/// The std::hash values of the idempotency keys of the stream's staged events.
[[nodiscard]] std::vector<std::size_t> staged_key_hashes(connection& db, const stream_row& stream);

/// Moves the stream's staged events and their idempotency keys to their tables. It reads the
/// staging table unless `copies` has all of them.
void merge_staged(connection& db, stream_row& stream, const staged_copies& copies = {});

/// Deletes rows from the front of the table while it is too long or they are too old, until about
/// `events` events have been merged. `merge` must call merge_staged() for the named stream. Returns
/// the creation time of the oldest remaining row. Times are in seconds since 1970.
std::optional<std::int64_t> drain_staging(
    connection& db,
    std::int64_t events,
    std::int64_t now,
    staging_limits limits,
    const std::function<void(const std::string&)>& merge
);

} // namespace streamld::store::sqlite
