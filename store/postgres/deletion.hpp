#pragma once
// Deleting a stream, and what is read of one that was deleted. The engine's loop; throws
// store::error.

#include "store/postgres/libpq/connection.hpp"

#include <cstdint>
#include <string>

namespace streamld::store::postgres {

struct deleted_life {
    std::int64_t id = 0; // Tells it from other lives of its name.
    stream_info info;
};

/// Nobody is told.
boost::asio::awaitable<deleted_life>
delete_stream(connection& db, delete_request request, deadline_t deadline);

/// The bounds of a stream that was just found missing. They need not be of the same snapshot: a
/// deletion stays on record when the stream is made again.
boost::asio::awaitable<stream_bounds>
bounds_of_missing(connection& db, std::string stream, deadline_t deadline);

} // namespace streamld::store::postgres
