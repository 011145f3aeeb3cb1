#pragma once
// On a read replica, a client may know of commits that the standby has not replayed yet. On the
// client's shard.

#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::api {

[[nodiscard]] inline bool is_replica(const shard_services& shard) noexcept {
    return shard.hub.limits().replica.is_enabled;
}

/// Waits until the standby has the read's cursor, epoch or pattern position, or is so far ahead of
/// the request that it never will. A range or a page also waits for its stream to exist. Throws
/// store::error after --replica-wait. Call it only on a replica.
boost::asio::awaitable<void> await_start(shard_services& shard, const subscribe_request& request);

} // namespace streamld::api
