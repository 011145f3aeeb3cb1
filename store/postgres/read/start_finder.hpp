#pragma once
// Finds where a read starts, as engine::locate() and engine::find_moments() describe. The functions
// run on the engine's loop, and throw store::error.

#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
);

boost::asio::awaitable<found_moments> find_moments(
    connection& db, std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
);

} // namespace streamld::store::postgres
