#pragma once
// Expiring keys and abandoned streams; see store/common/expiry_batch.hpp. The functions implement
// those of backend/ on the engine's loop, and throw store::error.

#include "store/backend/retention_store.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

[[nodiscard]] query lease_stream_query(const lease_request& request);
[[nodiscard]] query renew_leases_query(const std::vector<lease_request>& requests);

/// Must precede a trim, which can remove the newer event that has cancelled an expiry. `trims` has
/// `through` and `keep_latest` for each stream in the setting streamld.locked_ids.
[[nodiscard]] query superseded_expiries_query(const column_arrays<offset_t, bool>& trims);

boost::asio::awaitable<expiry_outcome>
expire_due(connection& db, const commit_hooks& hooks, expiry_request request, deadline_t deadline);

} // namespace streamld::store::postgres
