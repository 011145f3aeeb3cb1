#pragma once
// Reads the events of streams, as backend/ describes. The bounds and the events of a page are as
// if they came from one snapshot. The functions run on the engine's loop, and throw store::error.

#include "store/backend/log_writer.hpp"
#include "store/postgres/watch/restore_detector.hpp"

namespace streamld::store::postgres {

/// The statement of read_pages() for requests without `offsets` or `includes_kept`. pages_in()
/// converts its result.
[[nodiscard]] query pages_query(const std::vector<read_request>& requests, std::size_t bytes_max);

/// As backend::read_many(). It reports the heads that the readers will see to `restores`.
boost::asio::awaitable<std::vector<event_page>> read_pages(
    connection& db,
    restore_detector& restores,
    std::vector<read_request> requests,
    std::size_t bytes_max,
    deadline_t deadline
);

boost::asio::awaitable<std::optional<recorded_publish>>
find_publish(connection& db, std::string stream, std::string key, deadline_t deadline);

} // namespace streamld::store::postgres
