#include "server/drain.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <utility>

namespace streamld::app {

namespace {

constexpr std::chrono::milliseconds last_answers_time{250}; // Behind the drain.

/// On one shard after the other, each on its own thread.
template <class... Until>
boost::asio::awaitable<void> on_each(
    const shard_list& shards, boost::asio::awaitable<void> (shard::*job)(Until...), Until... until
) {
    for (const auto& one : shards) {
        boost::asio::awaitable<void> work = (one.get()->*job)(until...);
        co_await boost::asio::co_spawn(one->loop(), std::move(work), boost::asio::use_awaitable);
    }
}

} // namespace

boost::asio::awaitable<void> drain(
    const shard_list& shards,
    open_addresses& addresses,
    std::chrono::milliseconds limit,
    std::chrono::milliseconds delay
) {
    const auto begun = std::chrono::steady_clock::now();
    const auto deadline = begun + limit;
    for (const auto& one : shards)
        boost::asio::post(one->loop(), [leaving = one.get()] { leaving->dismiss_readers(); });
    // A proxy may just be sending a request on a connection that it keeps. It would not know
    // whether a publish was stored, so it hears an answer before the idle ones close. After a
    // delay, the busy connections have left, and waiting would only refuse an occasional publisher.
    co_await on_each(shards, &shard::wait_for_sessions, begun + limit / 20 - delay);
    co_await on_each(shards, &shard::close_idle_connections);
    co_await on_each(shards, &shard::wait_for_sessions, deadline);
    // Requests that came at the last moment are answered, too.
    addresses.close();
    co_await on_each(shards, &shard::stop_listening);
    co_await on_each(shards, &shard::wait_for_sessions, deadline + last_answers_time);
    co_await on_each(shards, &shard::cut_off_sessions);
    co_await on_each(shards, &shard::stop_loop);
}

} // namespace streamld::app
