#pragma once
// The saved offsets of the consumers of a stream. The coroutines implement those of backend/ on
// the engine's loop, and throw store::error. A caller's transaction runs the queries itself.

#include "store/backend/consumer_store.hpp"
#include "store/common/worker.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

/// Returns a stream_row and the saved offset, or no row.
[[nodiscard]] query saved_offset_query(const std::string& stream, const std::string& consumer);
[[nodiscard]] offset_t saved_offset_of(const result& rows);

[[nodiscard]] query
save_offset_query(const std::string& stream, const std::string& consumer, offset_t offset);
[[nodiscard]] save_outcome save_outcome_of(const result& rows);

boost::asio::awaitable<offset_t>
read_saved_offset(connection& db, std::string stream, std::string consumer, deadline_t deadline);

boost::asio::awaitable<save_outcome> save_offset(
    connection& db,
    std::string stream,
    consumer_offset wanted,
    std::string epoch,
    deadline_t deadline
);

boost::asio::awaitable<nothing>
rewind_consumer(connection& db, std::string stream, consumer_offset wanted, deadline_t deadline);

boost::asio::awaitable<nothing>
forget_consumer(connection& db, std::string stream, std::string consumer, deadline_t deadline);

boost::asio::awaitable<std::vector<consumer_offset>>
list_consumers(connection& db, std::string stream, deadline_t deadline);

boost::asio::awaitable<std::vector<consumer_progress>>
list_consumers_by_lag(connection& db, std::size_t limit, deadline_t deadline);

} // namespace streamld::store::postgres
