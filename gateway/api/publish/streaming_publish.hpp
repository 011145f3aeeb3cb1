#pragma once
// A publish that stores each line or server-sent event of its body as it arrives. It reads nothing
// while it waits for the store, so TCP slows a fast writer down. Runs on the session's coroutine.

#include "api/exchange/exchange.hpp"

namespace streamld::api {

/// Whether the head of a publish asks for streaming. It does not need `request.query`.
[[nodiscard]] bool is_streaming_publish(const exchange& request);

/// Every error after the validation of the head says which events were stored.
answer_t publish_streaming(exchange& request);

} // namespace streamld::api
