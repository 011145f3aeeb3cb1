#pragma once
// A client that comes from the upstream gateway, or from another mirror, may know events that this
// mirror has not copied yet. These functions are for mirrored streams, and run on the shard.

#include "hub/stream/stream_start.hpp"

namespace streamld::api {

/// Waits until the copy, which had these bounds, has the event `number`. After --mirror-ahead-wait,
/// it throws errc::unavailable if the mirror is lagging, and returns otherwise.
boost::asio::awaitable<void> await_copy(
    hub& owner, std::string stream, store::stream_bounds bounds, offset_t number, std::string epoch
);

/// As open_stream(), but waits for the cursor. Throws errc::unavailable if the copy has diverged.
boost::asio::awaitable<opening> open_copy(hub& owner, open_request request);

} // namespace streamld::api
