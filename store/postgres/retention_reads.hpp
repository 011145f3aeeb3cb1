#pragma once
// The reads of store/retention_store.hpp, with one query for each batch. The functions run on the
// engine's loop, and throw store::error.

#include "store/postgres/libpq/connection.hpp"
#include "store/retention_store.hpp"

namespace streamld::store::postgres {

/// Makes the transaction use index lookups whatever the statistics say, as the schema's functions
/// do. The estimated cost of a batch would also trigger JIT compilation.
inline constexpr const char* force_index_scans = R"(
SELECT set_config(name, 'off', true)
FROM unnest(ARRAY['enable_seqscan', 'enable_bitmapscan', 'enable_sort', 'jit']) AS name)";

boost::asio::awaitable<std::vector<retention_state>> inspect_streams(
    connection& db, std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline
);

boost::asio::awaitable<size_lists>
read_size_lists(connection& db, std::vector<size_request> ranges, deadline_t deadline);

} // namespace streamld::store::postgres
