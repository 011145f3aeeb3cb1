#include "api/read/replica_wait.hpp"

#include "hub/pattern/journal_slice.hpp"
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

awaitable<bool> has_replayed_stream(hub& shard_hub, const expected_stream& expected) {
    const store::stream_bounds bounds = co_await shard_hub.reads.bounds(expected.name);
    // A later epoch comes either from a restore, or from a recreation, which continues after the
    // head. Any other epoch is an earlier one.
    if (!expected.epoch.empty() && expected.epoch != bounds.epoch)
        co_return !store::is_renewed(expected.epoch) && expected.head > 0 &&
            expected.head < bounds.head;
    co_return bounds.head >= expected.head && (bounds.exists || !expected.must_exist);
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
        co_await queue.run(queue.deadline(), &store::engine::read_journal, only_head);
    const journal_position head{journal.epoch, {journal.head}, 0, store::origins_of(journal)};
    co_return includes_position(head, position);
}

} // namespace

awaitable<void> await_stream(shard_services& shard, expected_stream expected) {
    if (expected.head == 0 && expected.epoch.empty() && !expected.must_exist) co_return;
    const auto has_arrived = [&] { return has_replayed_stream(shard.hub, expected); };
    co_await await_replay(shard, expected.requested_at, has_arrived);
}

awaitable<void> await_position(
    shard_services& shard,
    journal_position position,
    std::chrono::steady_clock::time_point requested_at
) {
    if (position.epoch.empty()) co_return;
    const auto has_arrived = [&] { return has_replayed_position(shard, position); };
    co_await await_replay(shard, requested_at, has_arrived);
}

awaitable<void> await_start(shard_services& shard, const subscribe_request& request) {
    if (request.pattern)
        return await_position(
            shard, request.pattern->after.value_or(journal_position()), request.received_at
        );
    // A backward page would leave a hole if the standby lacked the events just before its end.
    const store::offset_t head = request.through.value_or(request.known_head());
    return await_stream(
        shard,
        {request.stream, head, request.epoch, has_fixed_end(request.kind), request.received_at}
    );
}

} // namespace streamld::api
