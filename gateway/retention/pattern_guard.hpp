#pragma once
// Finds how far the readers of patterns have come in some streams. Such a reader has one position
// in the journal instead of an offset for each stream.

#include "retention/decision.hpp"
#include "store/engine.hpp"

#include <vector>

namespace streamld::retention {

/// Sets the members for the slowest consumer of a matching pattern. A consumer whose position is
/// not valid in this store has processed nothing. Throws store::error, also if the time is up.
boost::asio::awaitable<void> find_pattern_consumers(
    store::engine& engine, std::vector<findings*> streams, store::deadline_t deadline
);

/// Returns the head that the stream had at an entry of the present journal, or 0 if the search does
/// not end in time. Throws store::error.
boost::asio::awaitable<store::offset_t> head_at_entry(
    store::engine& engine, store::stream_info stream, std::int64_t entry, store::deadline_t deadline
);

} // namespace streamld::retention
