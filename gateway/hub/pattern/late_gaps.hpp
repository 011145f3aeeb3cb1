#pragma once
// The journal omits the entries of removed events, and reports their loss in a later entry. If a
// stream is trimmed or deleted during a read, that entry can follow the head at which the read
// would end or catch up.

#include "hub/pattern/feed_block.hpp"

namespace streamld {

/// Returns the gaps between `wanted.from` and the journal's head. Throws store::error.
boost::asio::awaitable<std::vector<read_signal>>
read_late_gaps(store::engine& log, const hub_limits& limits, slice_request wanted);

} // namespace streamld
