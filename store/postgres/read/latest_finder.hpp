#pragma once
// Finds the newest event of each key of a stream, as log_reader::find_latest() describes. The
// function runs on the engine's loop, and throws store::error.

#include "store/backend/log_reader.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<latest_offsets>
find_latest(connection& db, latest_request request, deadline_t deadline);

} // namespace streamld::store::postgres
