#pragma once
// Expiring keys and abandoned streams; see docs/development/storage.md. The functions implement
// those of engine.hpp on the engine's loop, and throw store::error.

#include "store/postgres/append/group_commit.hpp"
#include "store/postgres/libpq/column_arrays.hpp"

#include <string>
#include <vector>

namespace streamld::store::postgres {

[[nodiscard]] query lease_stream_query(const lease_request& request);
[[nodiscard]] query renew_leases_query(const std::vector<lease_request>& requests);
/// Must precede a trim, which can remove the newer event that has cancelled an expiry.
void delete_superseded_expiries(std::vector<query>& pipeline, const trim_request& trim);
/// The same after lock_streams.sql. `trims` has `through` and `keep_latest` for each stream.
[[nodiscard]] query superseded_expiries_query(const column_arrays& trims);

boost::asio::awaitable<expiry_outcome>
expire_due(connection& db, group_commit::actions tell, std::size_t limit, deadline_t deadline);

} // namespace streamld::store::postgres
