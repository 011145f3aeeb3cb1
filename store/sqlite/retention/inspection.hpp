#pragma once
// The reads of store/retention_store.hpp. They run in the caller's transaction, on its thread.

#include "store/retention_store.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::vector<retention_state>
inspect_streams(connection& db, const std::vector<ruled_stream>& streams, std::int64_t now);

[[nodiscard]] size_lists read_size_lists(connection& db, const std::vector<size_request>& ranges);

} // namespace streamld::store::sqlite
