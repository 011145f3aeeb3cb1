#pragma once
// The check that holds back a user's reads and writes while the gateway's revocations may be
// outdated (docs/reference/revocation.md). Running subscriptions pause on the same
// condition; see live_read. On the session's coroutine.

#include "api/exchange/exchange.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::api {

/// Callers test this first, so that they normally allocate no coroutine frame.
[[nodiscard]] inline bool must_wait_for_revocations(const access& rights) noexcept {
    return rights.allowed() && rights.allowed()->is_suspended();
}

/// Monitoring must work during an outage, and reveals no events.
[[nodiscard]] inline bool must_wait_for_revocations(const exchange& request) noexcept {
    return must_wait_for_revocations(request.rights) && request.needed != auth::right::monitor;
}

[[nodiscard]] problem revocations_unavailable();

/// Throws problem if the user is revoked, or if the revocations cannot be read in time.
boost::asio::awaitable<void> wait_for_revocations(shard_services& shard, const access& rights);

/// The same, followed by reauthorize().
boost::asio::awaitable<void> wait_for_revocations(exchange& request);

} // namespace streamld::api
