#pragma once
// The batch operations of store/retention_store.hpp. The functions run in the caller's transaction,
// on the connection's thread.

#include "store/retention_store.hpp"
#include "store/sqlite/append/write_transaction.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::vector<retention_state>
inspect_streams(connection& db, const std::vector<ruled_stream>& streams, std::int64_t now);

[[nodiscard]] size_lists read_size_lists(connection& db, const std::vector<size_request>& ranges);

std::vector<retention_result>
apply_retention(write_transaction& transaction, const std::vector<retention_action>& actions);

} // namespace streamld::store::sqlite
