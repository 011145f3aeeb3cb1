#include "api/read/saved_offsets.hpp"

#include "store/common/validation.hpp"

#include <utility>

namespace streamld::api {

boost::asio::awaitable<offset_outcome> save_offset(
    shard_services& shard, std::string stream, std::string consumer, offset_to_save wanted
) {
    store::require_consumer_name(consumer);
    const auto deadline = std::chrono::steady_clock::now() + shard.settings.store_timeout;
    try {
        co_return co_await shard.shared.engine.save_offset(
            stream, consumer, wanted.offset, deadline, wanted.epoch
        );
    } catch (const store::error& failure) {
        if (failure.which() != store::errc::precondition) throw;
    }
    store::stream_bounds bounds = co_await shard.writer_reads.bounds(stream);
    shard.counters.gap_told(gap_reason::epoch);
    co_return stream_gap(std::move(stream), store::verdict::foreign, std::move(bounds));
}

} // namespace streamld::api
