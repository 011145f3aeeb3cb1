#pragma once
// Events as callers read them: pages, the newest of each key, the sizes of payloads. Each function
// is one statement, so bounds and events are of one snapshot. The engine's loop; throws
// store::error. Arguments are owned by the coroutine.

#include "store/postgres/libpq/connection.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace streamld::store::postgres {

/// A sparse request needs read_pages(), because read_page() reads only untrimmed ranges.
[[nodiscard]] bool is_sparse(const read_request& request) noexcept;

boost::asio::awaitable<event_page>
read_page(connection& db, read_request request, deadline_t deadline);

/// The two halves of read_page(), for who sends the statement in a transaction.
[[nodiscard]] query page_query(const read_request& request);
[[nodiscard]] event_page page_of(const result& rows, const read_request& request);

/// As engine::read_many().
boost::asio::awaitable<std::vector<event_page>> read_pages(
    connection& db, std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
);

boost::asio::awaitable<latest_offsets>
find_latest(connection& db, latest_request request, deadline_t deadline);

boost::asio::awaitable<std::vector<std::uint32_t>> read_payload_sizes(
    connection& db, std::string stream, offset_t after, offset_t through, deadline_t deadline
);

boost::asio::awaitable<std::optional<recorded_publish>>
read_publish(connection& db, std::string stream, std::string key, deadline_t deadline);

} // namespace streamld::store::postgres
