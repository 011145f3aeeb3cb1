#pragma once
// Expiring keys and abandoned streams; see store/common/expiry_batch.hpp. The functions run in the
// caller's transaction, on the connection's thread. Times are in milliseconds since 1970.

#include "store/sqlite/append/write_transaction.hpp"

namespace streamld::store::sqlite {

void lease_stream(write_transaction& tx, const lease_request& request);
void renew_leases(write_transaction& tx, const std::vector<lease_request>& requests);
[[nodiscard]] bool has_due_expiry(connection& db, const expiry_request& request);
expiry_outcome expire_due(write_transaction& tx, const expiry_request& request);
bool abandon_stream(write_transaction& tx, const stream_info& expected);

/// Must precede a trim, which can remove the newer event that has cancelled an expiry.
void delete_superseded_expiries(connection& db, const stream_row& stream, const trim_request& trim);

} // namespace streamld::store::sqlite
