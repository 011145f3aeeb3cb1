#include "api/read/live_read.hpp"

#include "auth/policy.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "hub/stream_subscription.hpp"

namespace streamld::api {

namespace {

boost::asio::awaitable<opening>
open_stream(hub& shard_hub, const subscribe_request& request, wire_format format) {
    if (!request.latest_through)
        return shard_hub.open(request.stream, request.start, request.epoch, request.key, format);
    if (request.is_from_latest())
        return shard_hub.open_table(request.stream, request.epoch, request.key, format);
    return shard_hub.resume_table(
        request.stream, request.start.value, *request.latest_through, request.epoch, format
    );
}

std::unique_ptr<subscription>
make_subscription(hub& shard_hub, const live_client& client, opened_read& opened, sink& output) {
    if (opened.request.pattern) {
        pattern_options options{opened.extent, client.by, opened.request.key};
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
        .key = opened.request.key,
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

boost::asio::awaitable<opened_read>
open_read(shard_services& shard, subscribe_request request, wire_format format) {
    opened_read opened{std::move(request)};
    if (const auto& pattern = opened.request.pattern) {
        auto opens = shard.feeds.open({pattern->names, format}, pattern->after);
        opened.pattern = co_await std::move(opens);
    } else {
        opened.stream = co_await open_stream(shard.hub, opened.request, format);
    }
    co_return opened;
}

live_read::live_read(
    shard_services& shard, const live_client& client, opened_read opened, sink& output
)
    : source_(make_subscription(shard.hub, client, opened, output)),
      listing_(shard.readers, client, *source_, opened.request.start.consumer) {}

} // namespace streamld::api
