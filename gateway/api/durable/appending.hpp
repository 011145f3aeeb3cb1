#pragma once
// An append's way through its line into the store. On the session's coroutine.

#include "api/durable/append_plan.hpp"
#include "api/exchange/exchange.hpp"

namespace streamld::api::durable {

/// Returns once what the answer says is durable. Refusals are answers, too.
boost::asio::awaitable<net::response> submit_append(exchange& request, append_order order);

} // namespace streamld::api::durable
