#include "api/read/live_read.hpp"

#include "api/read/filtered_reads.hpp"
#include "api/read/replica_wait.hpp"
#include "auth/policy.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "hub/pattern/saved_positions.hpp"
#include "hub/stream_subscription.hpp"

namespace streamld::api {

namespace {

boost::asio::awaitable<opening>
open_at_last_matches(shard_services& shard, const subscribe_request& request, tail_format format) {
    const store::read_request last{
        .stream = request.stream, .events_max = static_cast<std::size_t>(request.start.value)};
    const auto found = co_await locate_last_matches(
        shard.shared.engine, last, request.view, read_deadline(shard.hub.limits())
    );
    const store::start_point start{store::start_kind::after, found.after};
    const std::string key = request.view.only_key();
    co_return co_await shard.hub.open(request.stream, start, request.epoch, key, format);
}

boost::asio::awaitable<opening>
open_stream(shard_services& shard, const subscribe_request& request, wire_format wire) {
    const tail_format format(wire, request.view);
    const std::string key = request.view.only_key();
    if (request.start.kind == store::start_kind::last && !request.view.is_simple())
        return open_at_last_matches(shard, request, format);
    if (!request.latest_through)
        return shard.hub.open(request.stream, request.start, request.epoch, key, format);
    if (request.is_from_latest())
        return shard.hub.open_table(request.stream, request.epoch, key, format);
    return shard.hub.resume_table(
        request.stream, request.start.value, *request.latest_through, request.epoch, format
    );
}

boost::asio::awaitable<pattern_opening> open_pattern(
    shard_services& shard,
    const access& rights,
    const subscribe_request& request,
    wire_format format
) {
    pattern_start start{request.pattern->after, request.start, request.is_from_latest()};
    start.may_read = [&rights](std::string_view stream) {
        return rights.may(auth::right::subscribe, stream);
    };
    const std::string& consumer = request.start.consumer;
    if (!consumer.empty()) {
        // With less than the whole pattern, the consumer would skip the events of other streams.
        rights.require(auth::right::subscribe, request.name());
        rights.require_consumer(request.name(), consumer);
    }
    if (!consumer.empty() && !start.after) {
        const std::string pattern = consumer_pattern(request.pattern->names);
        const std::string saved = co_await load_position(
            shard.shared.engine, pattern, consumer, read_deadline(shard.hub.limits())
        );
        start.after = parse_position(saved).value_or(journal_position());
    }
    const feed_key feed{request.pattern->names, format, request.view};
    co_return co_await shard.feeds.open(feed, std::move(start));
}

std::unique_ptr<subscription>
make_subscription(hub& shard_hub, const live_client& client, opened_read& opened, sink& output) {
    if (opened.request.pattern) {
        pattern_options options{opened.extent, client.by};
        if (client.token) // Only an open gateway starts a read without one.
            options.may_read = [&client](std::string_view stream) {
                return auth::decide(client.token.get(), auth::right::subscribe, stream) ==
                       auth::decision::allowed;
            };
        return std::make_unique<pattern_subscription>(
            shard_hub, std::move(opened.pattern), dynamic_cast<pattern_sink&>(output), options
        );
    }
    const bool is_range = opened.extent == read_extent::to_head;
    const subscription_options options{
        .through = is_range ? opened.stream.bounds.head : store::offset_max,
        .is_read = is_range,
        .is_page = opened.extent == read_extent::first_events,
        .by = client.by,
        .key = opened.request.view.only_key(),
        .epoch = opened.request.epoch,
    };
    return std::make_unique<stream_subscription>(
        shard_hub, std::move(opened.stream), dynamic_cast<stream_sink&>(output), options
    );
}

} // namespace

std::string opened_read::gap_json(bool is_jsonld, std::string_view ref_json) const {
    return stream.gap ? streamld::gap_json(*stream.gap, ref_json, is_jsonld)
                      : pattern_gap_json(request.name(), pattern.verdict, ref_json, is_jsonld);
}

boost::asio::awaitable<opened_read> open_read(
    shard_services& shard,
    const access& rights,
    subscribe_request request,
    wire_format format,
    read_extent extent
) {
    if (is_replica(shard)) {
        co_await await_start(shard, request, false);
        if (request.pattern && extent == read_extent::to_head)
            co_await await_loss_signals(shard, request.pattern->names.prefix);
    }
    opened_read opened{std::move(request)};
    opened.extent = extent;
    if (opened.request.pattern)
        opened.pattern = co_await open_pattern(shard, rights, opened.request, format);
    else
        opened.stream = co_await open_stream(shard, opened.request, format);
    co_return opened;
}

live_read::live_read(
    shard_services& shard, const live_client& client, opened_read opened, sink& output
)
    : source_(make_subscription(shard.hub, client, opened, output)),
      listing_(shard.readers, client, *source_, opened.request.start.consumer) {}

} // namespace streamld::api
