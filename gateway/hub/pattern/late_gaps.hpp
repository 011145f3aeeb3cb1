#pragma once
// The journal omits the entries of removed events, and reports their loss in a later entry. If a
// stream is trimmed or deleted during a read, that entry can follow the head at which the read
// would end or catch up.

#include "hub/hub.hpp"
#include "hub/pattern/feed_block.hpp"

namespace streamld {

/// Returns the gaps between `wanted.from` and the journal's head. Throws store::error.
boost::asio::awaitable<std::vector<read_signal>>
read_late_gaps(store::log_reader& log, const hub_limits& limits, slice_request wanted);

/// For a read replica. Waits until the deletions and trims that the standby has replayed under
/// `prefix` have their entries. Until then, a range would omit their events without a gap signal.
/// Throws store::error after --replica-wait.
boost::asio::awaitable<void> await_loss_signals(hub& owner, std::string prefix);

} // namespace streamld
