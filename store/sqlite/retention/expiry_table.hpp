#pragma once
// The table streamld_key_expiry; see docs/development/storage.md. The functions run in the caller's
// transaction, on the connection's thread. Times are in milliseconds since 1970.

#include "store/sqlite/stream_table.hpp"

#include <string>
#include <vector>

namespace streamld::store::sqlite {

struct expiry_row {
    std::int64_t stream_id = 0;
    std::string key; // Empty for the stream itself.
    offset_t offset = 0;
    std::int64_t expires_at = 0;
    std::int64_t owner = 0;
};

struct due_expiry {
    std::string stream; // Empty if the stream has been deleted.
    std::string key;
    offset_t offset = 0;
};

void save_expiry(connection& db, const expiry_row& row);
void renew_expiry(connection& db, const lease_request& lease, std::int64_t now);
[[nodiscard]] bool has_due_expiry(connection& db);
/// Deletes and returns at most `limit` rows that are due.
[[nodiscard]] std::vector<due_expiry>
take_due_expiries(connection& db, std::int64_t now, std::size_t limit);
/// Must precede a trim, which can remove the newer event that has cancelled an expiry.
void delete_superseded_expiries(connection& db, const stream_row& stream, const trim_request& trim);

} // namespace streamld::store::sqlite
