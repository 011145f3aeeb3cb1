#include "api/exchange/revocation_wait.hpp"

#include "api/http/problem.hpp"

namespace streamld::api {

boost::asio::awaitable<void> wait_for_revocations(exchange& request) {
    const auto deadline = std::chrono::steady_clock::now() + request.shard.settings.store_timeout;
    const auto& state = request.shared.authenticator.revocations()->state;
    for (reauthorize(request); must_wait_for_revocations(request); reauthorize(request)) {
        if (state != auth::revocation_state::current ||
            std::chrono::steady_clock::now() >= deadline)
            throw problem(
                kind::store_unavailable, "the gateway cannot read the revocations; retry later"
            );
        co_await request.shard.hub.pause(std::chrono::milliseconds(20));
    }
}

} // namespace streamld::api
