#pragma once
// What callers read beside events: streams, starts, lists. Each function is one statement over a
// connection that is lent to it, so bounds and events are of one snapshot. The engine's loop;
// throws store::error. Arguments are owned by the coroutine.

#include "store/engine.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <vector>

namespace streamld::store::postgres {

boost::asio::awaitable<std::optional<stream_info>>
read_info(connection& db, std::string stream, deadline_t deadline);

boost::asio::awaitable<found_moments> find_moments(
    connection& db, std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
);

boost::asio::awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
);

boost::asio::awaitable<std::vector<stream_info>> list_streams(
    connection& db, std::string prefix, std::string after, std::size_t limit, deadline_t deadline
);

boost::asio::awaitable<std::vector<stream_info>>
read_named_streams(connection& db, std::vector<std::string> names, deadline_t deadline);

boost::asio::awaitable<offset_t>
read_saved_offset(connection& db, std::string stream, std::string consumer, deadline_t deadline);
/// From the answer to queries::find_consumer.
[[nodiscard]] offset_t saved_offset_of(const result& rows);

boost::asio::awaitable<std::vector<consumer_offset>>
list_consumers(connection& db, std::string stream, deadline_t deadline);

boost::asio::awaitable<std::vector<consumer_progress>>
list_consumers_by_lag(connection& db, std::size_t limit, deadline_t deadline);

/// Does the schema have the addition that lets streams end?
boost::asio::awaitable<bool> can_close(connection& db, deadline_t deadline);

/// Columns epoch, head, horizon, is_closed from `first` on.
void fill_bounds(stream_bounds& bounds, const result& rows, int row, int first);

/// Columns epoch, head, horizon, is_closed, created_at, last_event_at from `first` on.
void fill_info(stream_info& info, const result& rows, int row, int first);

} // namespace streamld::store::postgres
