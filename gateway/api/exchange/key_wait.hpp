#pragma once
// A token can be signed with a key that the provider has only just published. The request then
// waits for the gateway to fetch the keys, instead of failing. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "auth/remote_keys.hpp"

#include <boost/asio/awaitable.hpp>

#include <exception>
#include <utility>

namespace streamld::api {

/// Thrown by identify(). The session waits for the fetch, and then handles the request once more.
struct keys_pending : std::exception {
    explicit keys_pending(auth::pending_fetch awaited) noexcept : fetch(std::move(awaited)) {}

    auth::pending_fetch fetch;
};

/// Returns when the fetch has finished, or after three seconds.
boost::asio::awaitable<void> wait_for_keys(shard_services& shard, auth::pending_fetch fetch);

} // namespace streamld::api
