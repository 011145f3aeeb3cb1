#pragma once
// Finds where a read starts, as log_reader::locate() and find_moments() describe. The
// functions run on the engine's loop, and throw store::error.

#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
);

boost::asio::awaitable<std::vector<found_moments>> find_moments(
    connection& db,
    std::vector<std::string> streams,
    std::vector<std::int64_t> moments,
    deadline_t deadline
);

} // namespace streamld::store::postgres
