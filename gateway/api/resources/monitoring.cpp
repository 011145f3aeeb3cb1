// The probes, the metrics, the status and the overview. The path of the status is not /status,
// which could conflict with --durable-path.

#include "api/exchange/answers.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/services/store_sampler.hpp"
#include "api/services/watched_streams.hpp"
#include "api/status/status_checks.hpp"
#include "auth/digest.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "base/utf8.hpp"
#include "mirror/status.hpp"
#include "store/backend/store_health.hpp"
#include "store/common/encoding.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <ctime>
#include <functional>
#include <string>
#include <vector>

namespace streamld::api {

namespace {

constexpr std::chrono::seconds probe_timeout{2}; // Probes for readiness come again soon.

/// Omits the streams and consumers that the client may not see.
chosen_streams visible_to(const access& rights, const chosen_streams& all) {
    chosen_streams visible;
    visible.is_cut = all.is_cut;
    for (const stream_figures& one : all.streams) {
        if (!rights.may(auth::right::subscribe, one.stream)) continue;
        stream_figures& added = visible.streams.emplace_back(one);
        std::erase_if(added.consumers, [&](const consumer_lag& behind) {
            return !rights.may_monitor_consumer(one.stream, behind.consumer);
        });
    }
    return visible;
}

net::response plain_text(std::string_view content_type, std::string body) {
    net::response answer;
    answer.set("Content-Type", content_type);
    answer.set("Cache-Control", "no-store");
    answer.body = std::move(body);
    return answer;
}

std::string replica_json(const store::replica_figures& replica) {
    constexpr std::string_view states[] = {"streaming", "lagging", "disconnected", "primary"};
    std::string json;
    json_object(json)
        .text("state", states[static_cast<std::size_t>(replica.state)])
        .number("lagMs", replica.lag().count())
        .text("patterns", replica.is_journal_stalled ? "stalled" : "advancing")
        .close();
    return json;
}

answer_t tell_health(exchange&) {
    net::response answer = plain_text("text/plain; charset=utf-8", "ok\n");
    answer.set("StreamLD-Version", STREAMLD_VERSION);
    co_return answer;
}

answer_t tell_readiness(exchange& request) {
    if (request.shared.is_leaving)
        throw problem(kind::shutting_down, "the gateway is shutting down");
    if (request.shared.mirroring != nullptr && !request.shared.mirroring->has_copied)
        throw problem(kind::store_unavailable, "this mirror has not completed its first copy");
    const auth::revocation_list* const revocations = request.shared.authenticator.revocations();
    if (revocations != nullptr && revocations->state == auth::revocation_state::loading)
        throw problem(kind::store_unavailable, "the gateway has not loaded the revocations yet");
    if (!request.shared.authenticator.ignored_revocations().empty())
        throw problem(
            kind::store_unavailable, "the gateway does not apply the store's revocations"
        );
    const auto deadline = std::chrono::steady_clock::now() + probe_timeout;
    co_await request.shared.engine.probe(deadline);
    const auto figures = request.shared.engine.figures();
    const auto lag_max = request.shard.hub.limits().replica.lag_max;
    if (figures.replica && lag_max.count() > 0 && figures.replica->lag() > lag_max)
        throw problem(kind::store_unavailable, "the standby lags by more than --replica-max-lag");
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("status", "ready");
    // How soon commits of other processes are noticed; late is not broken.
    body.text("wakes", figures.is_woken_by_polling ? "polling" : "notified");
    if (figures.replica) body.raw("replica", replica_json(*figures.replica));
    body.close();
    co_return answer;
}

answer_t tell_metrics(exchange& request) {
    request.rights.require_totals();
    const auto chosen = co_await request.shared.watched.figures();
    std::string text = request.shared.metrics_text([&request](std::string_view stream) {
        return request.rights.may(auth::right::subscribe, stream);
    });
    text += problem_metrics(request.shared, request.rights);
    if (chosen) text += exposition(visible_to(request.rights, *chosen), std::time(nullptr));
    co_return plain_text("text/plain; version=0.0.4; charset=utf-8", std::move(text));
}

std::string status_problems_json(const gateway_status& status) {
    std::string list = "[";
    for (const status_problem& each : status.problems) {
        if (list.size() > 1) list += ',';
        json_object entry(list);
        entry.text("type", each.type.name)
            .text("severity", name_of(each.type.severity))
            .text(
                "description", replace_invalid_utf8(each.description)
            ) // It can quote an invalid key.
            .text("remedy", each.remedy);
        if (!each.stream.empty()) entry.text("stream", each.stream);
        if (!each.consumer.empty()) entry.text("consumer", each.consumer);
        if (!each.match.empty()) entry.text("match", each.match);
        entry.close();
    }
    return list + ']';
}

/// The same for a renewed JWT, even without a subject, but not for another user or other streams.
std::string user_fingerprint(const auth::grant& allowed) {
    std::string text = allowed.is_user ? allowed.subject : std::to_string(allowed.identity);
    for (const auto list : {&auth::permissions::subscribe, &auth::permissions::publish}) {
        text += '\n';
        for (const std::string& pattern : allowed.patterns(list))
            text.append(1, '\0').append(pattern);
    }
    return store::to_hex(auth::sha256(text).substr(0, 8));
}

answer_t get_status(exchange& request) {
    const bool is_quick = request.query.flag("quick");
    const auto status = co_await check_status(request.shared, request.rights, is_quick);
    auto response = json_answer(200);
    json_object body(response.body);
    body.text("version", STREAMLD_VERSION)
        .text("store", status.store_state)
        .raw("problems", status_problems_json(status))
        .boolean("problemsTruncated", status.has_more_problems)
        .boolean("filtered", !request.rights.may(auth::right::subscribe, auth::any_name_with("")));
    if (const auto& allowed = request.rights.allowed())
        body.text("user", user_fingerprint(*allowed));
    body.close();
    co_return response;
}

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

/// The busiest streams and the consumers with the most lag. All callers share one sample of the
/// whole store, and each response includes only what the caller's token may read.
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

route_list monitoring_routes() {
    return {
        route("GET", "/healthz", right::public_, tell_health),
        route("GET", "/readyz", right::public_, tell_readiness),
        route("GET", "/metrics", right::monitor, tell_metrics),
        route("GET", "/streamld/status", right::monitor, get_status).with_query({"quick"}),
        route("GET", "/overview", right::monitor, get_overview),
    };
}

} // namespace streamld::api
