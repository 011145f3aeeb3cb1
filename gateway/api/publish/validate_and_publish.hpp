#pragma once
// Validates a publish and passes it to hub/publisher. Runs on the session's shard.
//
// A publish is validated in three steps. Its protocol checks the permission and the rate limit, and
// checks syntax and sizes while parsing it: publication.hpp for HTTP, websocket_message.hpp or
// api/durable/content.hpp. check_publish() then applies the rules that all protocols share. The
// store checks the idempotency key, the expected head and that the stream is open, in the
// transaction that writes the events.

#include "api/http/problem.hpp"
#include "api/services/services.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <memory>
#include <span>

namespace streamld::api {

/// Completes when the events are durable. Both the call and the wait can throw problem or
/// store::error. `last_lines` gives the line numbers for errors in a batch; see publication.
/// `publish` must live until the result is awaited.
boost::asio::awaitable<store::append_outcome> validate_and_publish(
    shard_services& shard,
    store::append_request&& publish,
    std::span<const std::size_t> last_lines = {}
);

/// Checks a publish of any protocol. Throws problem if this gateway cannot write to the stream or
/// if the options conflict, and can throw store::error. A violation of the stream's JSON Schema is
/// returned instead, because the retry of a stored publish must still succeed. `first_invalid` then
/// receives the index of the first invalid event.
[[nodiscard]] std::unique_ptr<problem> check_publish(
    shard_services& shard,
    const store::append_request& publish,
    std::span<const std::size_t> last_lines = {},
    std::size_t* first_invalid = nullptr
);

} // namespace streamld::api
