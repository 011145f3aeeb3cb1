#pragma once
// Reads pages of events, and the newest event of each key. The bounds and the events of a page
// are as if they came from one snapshot. Runs on the engine's loop, and throws store::error.

#include "store/postgres/libpq/connection.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace streamld::store::postgres {

/// The statement of read_pages() for requests without `offsets` or `includes_kept`.
[[nodiscard]] query pages_query(const std::vector<read_request>& requests, std::size_t bytes_max);

/// Parses one page of its result. The row `last` has the bounds, and the others have the events.
[[nodiscard]] event_page page_in(const result& rows, int first, int last);

/// Copies the events in the rows from `first` to before `end`.
void fill_events(event_page& page, const result& rows, int first, int end);

/// As engine::read_many().
boost::asio::awaitable<std::vector<event_page>> read_pages(
    connection& db, std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
);

boost::asio::awaitable<latest_offsets>
find_latest(connection& db, latest_request request, deadline_t deadline);

boost::asio::awaitable<std::optional<recorded_publish>>
read_publish(connection& db, std::string stream, std::string key, deadline_t deadline);

} // namespace streamld::store::postgres
