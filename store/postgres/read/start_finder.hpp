#pragma once
// Finds where a read starts, as log_reader::locate() and engine::find_moments() describe. The
// functions run on the engine's loop, and throw store::error.

#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
);

boost::asio::awaitable<found_moments> find_moments(
    connection& db, std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
);

/// The bounds of a stream that does not exist omit its deletion.
boost::asio::awaitable<std::vector<found_moments>> find_moments_in_each(
    connection& db,
    std::vector<std::string> streams,
    std::vector<std::int64_t> moments,
    deadline_t deadline
);

} // namespace streamld::store::postgres
