#pragma once
// The end of serving, in steps, so that clients can leave by themselves and every request that
// arrives is answered. Runs on the main thread's loop.

#include "server/open_addresses.hpp"
#include "server/shard.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <memory>
#include <vector>

namespace streamld::app {

using shard_list = std::vector<std::unique_ptr<shard>>;

/// Returns when no session and no job of any shard is left: after `limit` and a moment at the
/// latest. `is_draining` of their links is true already. `delay` is how long the gateway has been
/// asking clients to reconnect.
boost::asio::awaitable<void> drain(
    const shard_list& shards,
    open_addresses& addresses,
    std::chrono::milliseconds limit,
    std::chrono::milliseconds delay
);

} // namespace streamld::app
