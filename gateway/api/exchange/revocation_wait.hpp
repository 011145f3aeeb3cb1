#pragma once
// Holds back the request of a revocable user while the gateway's revocations may be outdated
// (docs/reference/revocation.md). On the session's coroutine.

#include "api/exchange/exchange.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::api {

/// Monitoring must work during an outage, and reveals no events.
[[nodiscard]] inline bool must_wait_for_revocations(const exchange& request) noexcept {
    const auth::grant* const allowed = request.rights.allowed().get();
    return allowed != nullptr && allowed->is_suspended() && request.needed != auth::right::monitor;
}

/// Throws problem if the user is revoked, or if the revocations cannot be read in time.
boost::asio::awaitable<void> wait_for_revocations(exchange& request);

} // namespace streamld::api
