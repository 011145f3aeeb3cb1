#include "api/read/replica_wait.hpp"

#include "hub/pattern/journal_slice.hpp"
#include "store/backend/store_health.hpp"
#include "store/common/epoch.hpp"
#include "store/errors.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace streamld::api {

namespace {

using boost::asio::awaitable;

/// Calls `has_arrived` at once, and again whenever the standby has replayed something.
awaitable<void> await_replay(
    shard_services& shard,
    std::chrono::steady_clock::time_point requested_at,
    std::function<awaitable<bool>()> has_arrived
) {
    using std::chrono::milliseconds;
    const auto wait = shard.hub.limits().replica.wait;
    const auto deadline = requested_at + wait;
    std::optional<std::uint64_t> checked_version;
    for (milliseconds pause{5};; pause = std::min(2 * pause, milliseconds{100})) {
        const auto standby = shard.shared.engine.figures().replica.value();
        if (std::exchange(checked_version, standby.version) != standby.version) {
            const bool is_there = co_await has_arrived();
            if (is_there) co_return;
        }
        // The margin allows for WAL in transit, and for a difference between the servers' clocks.
        const bool is_primary = standby.state == store::replica_state::primary;
        if (standby.current_as_of >= requested_at + (is_primary ? milliseconds{0} : wait / 2))
            co_return;
        if (shard.hub.is_draining()) throw store::error(store::errc::closed);
        if (std::chrono::steady_clock::now() >= deadline)
            throw store::error(
                store::errc::unavailable, "this read replica has not caught up with its primary"
            );
        co_await shard.hub.pause(pause);
    }
}

awaitable<bool> has_replayed_stream(hub& shard_hub, const subscribe_request& request) {
    // A backward page would leave a hole if the standby lacked the events just before its end.
    const store::offset_t head = request.through.value_or(request.known_head());
    const bool must_exist = has_fixed_end(request.kind);
    if (head == 0 && request.epoch.empty() && !must_exist) co_return true;
    const store::stream_bounds bounds = co_await shard_hub.reads.bounds(request.stream);
    // A later epoch comes either from a restore, or from a recreation, which continues after the
    // head. Any other epoch is an earlier one.
    if (!request.epoch.empty() && request.epoch != bounds.epoch)
        co_return !store::is_renewed(request.epoch) && head > 0 && head < bounds.head;
    co_return bounds.head >= head && (bounds.exists || !must_exist);
}

bool includes_position(const journal_position& head, journal_position position) {
    adopt_position(position, head);
    return position.epoch == head.epoch &&
           std::max(position.place.entry, position.began) <= head.place.entry;
}

awaitable<bool> has_replayed_position(shard_services& shard, const journal_position& position) {
    if (includes_position(shard.feeds.position(), position)) co_return true;
    const store::journal_request only_head{.entries_max = 0};
    read_queue& queue = shard.hub.queue;
    const auto journal =
        co_await queue.run(queue.deadline(), &store::log_reader::read_journal, only_head);
    const journal_position head{journal.epoch, {journal.head}, 0, store::origins_of(journal)};
    co_return includes_position(head, position);
}

} // namespace

awaitable<void> await_start(shard_services& shard, const subscribe_request& request) {
    const auto& pattern = request.pattern;
    if (pattern && (!pattern->after || pattern->after->epoch.empty())) co_return;
    const auto has_arrived = [&] {
        return pattern ? has_replayed_position(shard, *pattern->after)
                       : has_replayed_stream(shard.hub, request);
    };
    co_await await_replay(shard, request.received_at, has_arrived);
}

} // namespace streamld::api
