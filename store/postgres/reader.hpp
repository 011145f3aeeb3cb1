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

boost::asio::awaitable<bool>
find_trimmed_capture(connection& db, std::string capture, deadline_t deadline);

boost::asio::awaitable<std::vector<offset_t>>
read_deleted_heads(connection& db, std::vector<std::string> names, deadline_t deadline);

boost::asio::awaitable<offset_t>
read_saved_offset(connection& db, std::string stream, std::string consumer, deadline_t deadline);
/// From the answer to queries::find_consumer.
[[nodiscard]] offset_t saved_offset_of(const result& rows);

boost::asio::awaitable<std::vector<consumer_offset>>
list_consumers(connection& db, std::string stream, deadline_t deadline);

boost::asio::awaitable<std::vector<consumer_progress>>
list_consumers_by_lag(connection& db, std::size_t limit, deadline_t deadline);

inline constexpr int bounds_columns = 8;
inline constexpr int info_columns = bounds_columns + 2;

/// Reads the columns of STREAMLD_BOUNDS, starting at `first`.
void fill_bounds(stream_bounds& bounds, const result& rows, int row, int first);

/// Reads the same columns, followed by created_at and last_event_at.
void fill_info(stream_info& info, const result& rows, int row, int first);

} // namespace streamld::store::postgres
