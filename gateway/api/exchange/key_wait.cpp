#include "api/exchange/key_wait.hpp"

#include "base/wakeup.hpp"
#include "base/watchdog.hpp"

#include <chrono>

namespace streamld::api {

// The wait is rare, so it polls with the shard's watchdog, and the fetching thread needs no
// reference to a shard.
boost::asio::awaitable<void> wait_for_keys(shard_services& shard, auth::pending_fetch fetch) {
    const auto deadline = watchdog::clock::now() + std::chrono::seconds(3);
    wakeup finished(shard.turn);
    const watchdog::member poll(shard.watchdog, [&](watchdog::clock::time_point now) {
        if (now >= deadline || fetch.source->has_finished(fetch.number)) finished.notify();
    });
    co_await finished.wait();
}

boost::asio::awaitable<access> authenticate(exchange& request, ticket_rule tickets) {
    auth::pending_fetch fetch;
    access rights = identify(request, tickets, &fetch);
    if (!fetch.source) co_return rights;
    co_await wait_for_keys(request.shard, std::move(fetch));
    co_return identify(request, tickets);
}

} // namespace streamld::api
