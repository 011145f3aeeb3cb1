#pragma once
// Finds how far the readers of patterns have come in some streams. Such a reader has one position
// in the journal instead of an offset for each stream.

#include "store/engine.hpp"

#include <string>
#include <vector>

namespace streamld::retention {

/// Returns, for each stream, the last event that all consumers of matching patterns have processed.
/// That is 0 if a position cannot be resolved in time. The streams must have the prefix, and be
/// sorted by name. Throws store::error.
boost::asio::awaitable<std::vector<store::offset_t>> processed_by_patterns(
    store::engine& engine,
    std::string prefix,
    std::vector<store::stream_info> streams,
    store::deadline_t deadline
);

/// Returns the head that the stream had at an entry of the present journal, or 0 if the search does
/// not end in time. Throws store::error.
boost::asio::awaitable<store::offset_t> head_at_entry(
    store::engine& engine, store::stream_info stream, std::int64_t entry, store::deadline_t deadline
);

} // namespace streamld::retention
