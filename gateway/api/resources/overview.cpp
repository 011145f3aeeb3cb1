// GET /overview: the busiest streams and the consumers with the most lag, in the whole store. All
// callers share one sample; each response includes only what the caller's token may read.

#include "api/exchange/answers.hpp"
#include "api/resources/resources.hpp"
#include "api/services/store_sampler.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

namespace streamld::api {

namespace {

constexpr std::size_t overview_list_length = 10;
// The shard serves its other connections after this many rows.
constexpr std::size_t overview_rows_per_turn = 1000;

struct busy_stream {
    const store_sample::stream_row* row = nullptr;
    std::int64_t events = 0;
};

/// The part of a sample that one caller may see. Points into the sample.
struct overview {
    std::int64_t streams = 0;
    std::int64_t events = 0;
    std::int64_t consumers = 0;
    std::vector<busy_stream> busiest;
    std::vector<const store::consumer_progress*> lagging;

    void add(const store_sample::stream_row& row, std::int64_t recent_events) {
        ++streams;
        events += recent_events;
        if (recent_events == 0) return;
        const auto rank =
            std::ranges::upper_bound(busiest, recent_events, std::greater(), &busy_stream::events);
        busiest.insert(rank, {&row, recent_events});
        if (busiest.size() > overview_list_length) busiest.pop_back();
    }

    /// Call it in the order of the sample, which is that of the lag.
    void add(const store::consumer_progress& consumer) {
        ++consumers;
        if (consumer.head > consumer.offset && lagging.size() < overview_list_length)
            lagging.push_back(&consumer);
    }
};

/// `sample` and `rights` outlive the call.
boost::asio::awaitable<overview> visible_part(const store_sample& sample, const access& rights) {
    const auto executor = co_await boost::asio::this_coro::executor;
    overview visible;
    std::size_t rows = 0;
    for (const auto& row : sample.streams) {
        if (rights.may(auth::right::subscribe, row.name))
            visible.add(row, sample.recent_events(row));
        if (++rows % overview_rows_per_turn == 0)
            co_await boost::asio::post(executor, boost::asio::use_awaitable);
    }
    for (const auto& row : sample.consumers) {
        if (rights.may(auth::right::subscribe, row.stream) &&
            rights.may_use_consumer(row.stream, row.consumer))
            visible.add(row);
        if (++rows % overview_rows_per_turn == 0)
            co_await boost::asio::post(executor, boost::asio::use_awaitable);
    }
    co_return visible;
}

std::string busiest_json(const overview& visible) {
    std::string list = "[";
    for (const busy_stream& each : visible.busiest) {
        if (list.size() > 1) list += ',';
        json_object(list)
            .text("stream", each.row->name)
            .number("events", each.events)
            .number("head", each.row->head)
            .close();
    }
    return list + ']';
}

std::string lagging_json(const overview& visible) {
    std::string list = "[";
    for (const store::consumer_progress* each : visible.lagging) {
        if (list.size() > 1) list += ',';
        json_object(list)
            .text("stream", each->stream)
            .text("consumer", each->consumer)
            .number("offset", each->offset)
            .number("lag", each->head - each->offset)
            .number("lost", std::max<store::offset_t>(0, each->horizon - each->offset))
            .close();
    }
    return list + ']';
}

answer_t get_overview(exchange& request) {
    const auto sample =
        co_await request.shared.sampler.sample(request.shard.settings.store_timeout);
    const overview visible = co_await visible_part(*sample, request.rights);
    auto response = json_answer(200);
    json_object(response.body)
        .number("sampledAtMs", sample->started_at_ms)
        .number("windowMs", sample->window().count())
        .number("events", visible.events)
        .number("streams", visible.streams)
        .boolean("streamsTruncated", !sample->has_all_streams)
        .number("consumers", visible.consumers)
        .boolean("consumersTruncated", !sample->has_all_consumers)
        .boolean("filtered", !request.rights.may(auth::right::subscribe, auth::any_name_with("")))
        .raw("busiestStreams", busiest_json(visible))
        .raw("laggingConsumers", lagging_json(visible))
        .close();
    co_return response;
}

} // namespace

route_list overview_routes() {
    return {
        route("GET", "/overview", right::monitor, get_overview),
    };
}

} // namespace streamld::api
