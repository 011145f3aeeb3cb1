#pragma once
// Passes an append through its stream's queue to the publisher. Runs on the session's coroutine.

#include "api/durable/append_plan.hpp"
#include "api/exchange/exchange.hpp"

namespace streamld::api::durable {

/// Returns when the append is durable. A rejection is returned as a response, not thrown.
boost::asio::awaitable<net::response> submit_append(exchange& request, append_order order);

} // namespace streamld::api::durable
