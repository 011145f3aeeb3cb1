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

} // namespace streamld::api
