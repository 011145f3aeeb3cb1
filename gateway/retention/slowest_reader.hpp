#pragma once
// How far the gateway's slowest subscribers of a stream have read. Values; any thread.

#include "store/event.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace streamld::retention {

/// A member is offset_max if no such subscriber is behind.
struct slowest_reader {
    store::offset_t offset = store::offset_max; // Of the stream itself.
    std::int64_t entry = store::offset_max;     // Of a pattern: the last entry that it has whole.
};

/// Returns one result for each of the names, which must be sorted.
using slowest_reader_finder =
    std::function<boost::asio::awaitable<std::vector<slowest_reader>>(std::vector<std::string>)>;

} // namespace streamld::retention
