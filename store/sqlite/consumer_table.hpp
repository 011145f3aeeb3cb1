#pragma once
// The saved offsets of consumers. The functions run in the caller's transaction, on its thread.

#include "store/backend/consumer_store.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::optional<offset_t>
find_consumer(connection& db, std::int64_t stream_id, const std::string& name);
[[nodiscard]] std::vector<consumer_offset> list_consumers(connection& db, std::int64_t stream_id);

/// Never lowers a saved offset.
void save_consumer(
    connection& db, std::int64_t stream_id, const std::string& name, offset_t offset
);

[[nodiscard]] std::vector<consumer_progress>
list_consumers_by_lag(connection& db, std::size_t limit);

} // namespace streamld::store::sqlite
