#pragma once
// On a read replica, a client may know of commits that the standby has not replayed yet. These
// functions run on the shard before a read, and wait until the standby has what the client names,
// or is so far ahead of the request that it never will. The read then proceeds as on a primary. If
// neither happens within --replica-wait, they throw store::error. Call them only on a replica.

#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <string>

namespace streamld::api {

[[nodiscard]] inline bool is_replica(const shard_services& shard) noexcept {
    return shard.hub.limits().replica.is_enabled;
}

struct expected_stream {
    std::string name;
    store::offset_t head = 0;
    std::string epoch = {}; // Empty if any epoch will do.
    bool must_exist = true;
    std::chrono::steady_clock::time_point requested_at = std::chrono::steady_clock::now();
};

boost::asio::awaitable<void> await_stream(shard_services& shard, expected_stream expected);

boost::asio::awaitable<void> await_position(
    shard_services& shard,
    journal_position position,
    std::chrono::steady_clock::time_point requested_at
);

/// Waits for the cursor, epoch or pattern position of a read. A subscription can begin before its
/// stream exists, but a page cannot.
boost::asio::awaitable<void> await_start(shard_services& shard, const subscribe_request& request);

} // namespace streamld::api
