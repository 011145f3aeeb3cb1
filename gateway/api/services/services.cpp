#include "api/services/services.hpp"

#include "mirror/status.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>

namespace streamld::api {

namespace {

hub_limits with_shared_state(hub_limits limits, const shared_services& shared) {
    limits.memory = shared.limits.memory;
    limits.incidents = &shared.engine.incidents();
    if (const mirror::status* const mirroring = shared.mirroring)
        limits.mirrored.find_state = [mirroring](const std::string& stream) {
            return mirroring->state_of(stream);
        };
    return limits;
}

boost::asio::awaitable<std::size_t> count_readers_in(const hub& shard_hub, std::string stream) {
    co_return shard_hub.tails.count_subscribers(stream);
}

} // namespace

shard_services::shard_services(
    shared_services& common, boost::asio::io_context& loop, api::settings initial, hub_limits limits
)
    : shared(common), settings(std::move(initial)), turn(loop),
      hub(shared.engine, shared.fanout, turn, counters, with_shared_state(std::move(limits), shared)
      ) {
    shared.shards.push_back(this);
    shared.limits.gate.join(counters);
}

boost::asio::awaitable<std::size_t> shared_services::count_readers(std::string stream) const {
    std::size_t sum = 0;
    for (shard_services* shard : shards) {
        auto count = count_readers_in(shard->hub, stream);
        sum += co_await co_spawn(shard->turn.loop(), std::move(count), boost::asio::use_awaitable);
    }
    co_return sum;
}

boost::asio::awaitable<std::vector<listed_reader>> shared_services::list_readers(reader_query query
) const {
    std::vector<listed_reader> all;
    for (shard_services* shard : shards) {
        auto list = shard->readers.list(query);
        auto found =
            co_await co_spawn(shard->turn.loop(), std::move(list), boost::asio::use_awaitable);
        std::ranges::move(found, std::back_inserter(all));
    }
    std::ranges::sort(all, {}, &listed_reader::number);
    if (all.size() > query.limit) all.resize(query.limit);
    co_return all;
}

boost::asio::awaitable<std::vector<retention::slowest_reader>>
shared_services::find_slowest_readers(std::vector<std::string> names) const {
    std::vector<retention::slowest_reader> slowest(names.size());
    for (shard_services* shard : shards) {
        // A shard's loop ends during the drain, and its readers may be about to reconnect.
        if (is_draining)
            co_return std::vector(names.size(), retention::slowest_reader{.offset = 0});
        auto search = shard->readers.find_slowest(names, slowest);
        co_await co_spawn(shard->turn.loop(), std::move(search), boost::asio::use_awaitable);
    }
    co_return slowest;
}

} // namespace streamld::api
