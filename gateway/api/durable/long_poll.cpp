// live=long-poll at the head: a subscription whose answer is its first events.

#include "api/durable/reading.hpp"
#include "api/exchange/access_watch.hpp"
#include "api/exchange/client.hpp"
#include "api/services/live_readers.hpp"
#include "hub/stream_subscription.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api::durable {

namespace {

struct part_sink final : sink {
    explicit part_sink(const content_type& type) noexcept : content(type) {}

    void watch(wakeup&) override {}

    void unwatch(wakeup&) noexcept override {}

    [[nodiscard]] bool is_ready() const noexcept override { return true; }

    [[nodiscard]] bool is_gone() const noexcept override { return false; }

    [[nodiscard]] bool wants_more() const noexcept override {
        return content.bytes() < part_bytes_max;
    }

    void frames(const frame_slice& slice) override { content.add(slice.bytes()); }

    void moved(offset_t) override {}

    void caught_up(offset_t) override {}

    void gap(const gap_signal& signal) override { told_gap = signal; }

    void ended(offset_t) override { has_ended = true; }

    read_content content;
    std::optional<gap_signal> told_gap;
    bool has_ended = false;
};

} // namespace

boost::asio::awaitable<read_part> wait_for_part(exchange& request, const read_start& start) {
    auto& shard = request.shard;
    opening found = co_await open_live(request, start);
    part_sink gathered(start.state.type);
    subscription_options options;
    options.is_page = true;
    options.by = transport::longpoll;
    subscription reader(shard.hub, std::move(found), gathered, std::move(options));
    const auto who = live_client_of(request, transport::longpoll);
    const live_readers::entry listed(shard.readers, who, reader, {});
    const auto silence_max = shard.settings.heartbeat;
    const auto until =
        watchdog::clock::now() + std::min(silence_max, start.stay_max().value_or(silence_max));
    const watchdog::member alarm(shard.watchdog, [&](watchdog::clock::time_point now) {
        if (now >= until) reader.stop(ending::finished);
    });
    const access_watch guard(shard.watchdog, request.rights, [&reader](ending over) {
        reader.stop(over);
    });
    const ending why = co_await reader.run();

    shard.client_log.ended(who, why, {{reader.stream(), reader.position()}});
    request.rights.require_current();
    if (why == ending::store_failed)
        throw problem(
            kind::store_unavailable, "the store cannot be read at the moment; retry later"
        );
    if (gathered.told_gap) throw lost_place(gathered.told_gap->reason, gathered.told_gap->bounds);
    read_part part{start.state.bounds, reader.position(), gathered.content.take()};
    part.bounds.head = reader.bounds().head;
    part.bounds.is_closed = gathered.has_ended;
    co_return part;
}

} // namespace streamld::api::durable
