#pragma once
// Gives every stream a new epoch, as a store needs that was put back to an earlier state: its
// numbers are given a second time, and readers from before must learn that. Gateways that run on
// the store notice it, so each of them tells its own readers.

#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace streamld::store::postgres {

/// For a command: blocking, on a connection of its own. Returns how many streams there are. Throws
/// store::error with a detail for the operator.
std::int64_t renew_epochs(const std::string& url, std::chrono::milliseconds patience);

/// Writes the marker that tells the store from a copy; see watch/restore_detector.hpp.
inline constexpr const char* write_restore_marker_sql = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('restore_marker', pg_current_xact_id()::text)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

/// Makes the next engine accept the store as it is. Blocks and throws like renew_epochs().
void keep_epochs(const std::string& url, std::chrono::milliseconds patience);

/// For an engine, several of which may notice the same restore: renews nothing where somebody has
/// done it since the renewal `known` (as `meta` has it; empty: none).
boost::asio::awaitable<void> renew_epochs_once(connection& db, std::string known, deadline_t until);

} // namespace streamld::store::postgres
