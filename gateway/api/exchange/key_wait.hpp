#pragma once
// A token can be signed with a key that the provider has only just published. The request then
// waits for the gateway to fetch the keys, instead of failing. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "auth/remote_keys.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::api {

/// Returns when the fetch has finished, or after three seconds.
boost::asio::awaitable<void> wait_for_keys(shard_services& shard, auth::pending_fetch fetch);

/// Like identify(), but waits once for keys that are being fetched.
boost::asio::awaitable<access> authenticate(exchange& request, ticket_rule tickets);

} // namespace streamld::api
