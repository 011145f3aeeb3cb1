#pragma once
// Names the consumer that blocks a trim or deletion with `guard=consumers`. The store reports only
// that there is one. Runs on the request's shard.

#include "api/exchange/exchange.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>

namespace streamld::api {

/// Returns the detail for `consumers-behind`, which names a consumer only if the token may use it.
/// `through` is the last event that the request would remove. Throws store::error.
boost::asio::awaitable<std::string>
describe_lagging_consumer(exchange& request, store::offset_t through);

} // namespace streamld::api
