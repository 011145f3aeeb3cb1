#include "api/exchange/revocation_wait.hpp"

namespace streamld::api {

problem revocations_unavailable() {
    return {kind::store_unavailable, "the gateway cannot read the revocations; retry later"};
}

boost::asio::awaitable<void> wait_for_revocations(shard_services& shard, const access& rights) {
    const auto deadline = std::chrono::steady_clock::now() + shard.settings.store_timeout;
    while (must_wait_for_revocations(rights)) {
        rights.require(auth::right::by_handler, {}); // Throws if the user is revoked.
        if (shard.shared.authenticator.revocations()->state != auth::revocation_state::current ||
            std::chrono::steady_clock::now() >= deadline)
            throw revocations_unavailable();
        co_await shard.hub.pause(std::chrono::milliseconds(20));
    }
}

boost::asio::awaitable<void> wait_for_revocations(exchange& request) {
    co_await wait_for_revocations(request.shard, request.rights);
    reauthorize(request);
}

} // namespace streamld::api
