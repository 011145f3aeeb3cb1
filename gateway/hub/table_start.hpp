#pragma once
// Finds where a from=latest read begins. Any thread.

#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>

namespace streamld {

struct table_start {
    store::stream_bounds bounds;
    store::offset_t after = 0;
    store::offset_t latest_through = 0; // See cursor. Equal to `after` if there is no first phase.
};

/// With a key, the read begins with the newest event of that key. Throws store::error.
boost::asio::awaitable<table_start> locate_table(
    store::engine& engine, std::string stream, std::string key, store::deadline_t deadline
);

} // namespace streamld
