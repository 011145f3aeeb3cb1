#pragma once
// The engine's reads that answer with a stream's bounds: where the
// stream is missing it looks whether it was deleted. The engine owns it; any thread.

#include "store/postgres/caller_lane.hpp"
#include "store/postgres/watch/restore_detector.hpp"

#include <string>
#include <vector>

namespace streamld::store::postgres {

class stream_reader {
public:
    stream_reader(caller_lane& lane, restore_detector& restores)
        : lane_(lane), restores_(restores) {}

    boost::asio::awaitable<event_page> read(read_request request, deadline_t deadline);

    /// As engine::read_many(), in one statement.
    boost::asio::awaitable<std::vector<event_page>>
    read_together(std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline);

    boost::asio::awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline);

    boost::asio::awaitable<found_moments>
    find_moments(std::string stream, std::vector<std::int64_t> moments, deadline_t deadline);

    boost::asio::awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline);

private:
    // These two run on the engine's loop, and tell the restore detector what the readers get.
    boost::asio::awaitable<std::vector<event_page>> read_several(
        connection& db,
        std::vector<read_request> requests,
        std::size_t bytes_max,
        deadline_t deadline
    );

    boost::asio::awaitable<stream_bounds> missing(std::string stream, deadline_t deadline);

    caller_lane& lane_;
    restore_detector& restores_;
};

} // namespace streamld::store::postgres
