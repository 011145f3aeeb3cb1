#pragma once
// The reads of store/backend/retention_store.hpp. They run in the caller's transaction, on its
// thread.

#include "store/backend/log_reader.hpp"
#include "store/backend/retention_store.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::vector<retention_state>
inspect_streams(connection& db, const std::vector<ruled_stream>& streams, std::int64_t now);

[[nodiscard]] size_lists read_size_lists(connection& db, const std::vector<size_request>& ranges);

/// Omits staged events, which are the newest ones. A capture stages none.
[[nodiscard]] lifetime_lists
read_lifetime_lists(connection& db, const std::vector<lifetime_request>& ranges);

[[nodiscard]] std::vector<std::string> list_protected_streams(connection& db);

} // namespace streamld::store::sqlite
