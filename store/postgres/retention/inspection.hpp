#pragma once
// The reads of store/backend/retention_store.hpp, with one query for each batch. The functions run
// on the engine's loop, and throw store::error.

#include "store/backend/log_reader.hpp"
#include "store/backend/retention_store.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<std::vector<retention_state>> inspect_streams(
    connection& db, std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline
);

boost::asio::awaitable<size_lists>
read_size_lists(connection& db, std::vector<size_request> ranges, deadline_t deadline);

boost::asio::awaitable<lifetime_lists>
read_lifetime_lists(connection& db, std::vector<lifetime_request> ranges, deadline_t deadline);

boost::asio::awaitable<std::vector<std::string>>
list_protected_streams(connection& db, deadline_t deadline);

boost::asio::awaitable<std::vector<std::string>>
list_leader_reports(connection& db, deadline_t deadline);

} // namespace streamld::store::postgres
