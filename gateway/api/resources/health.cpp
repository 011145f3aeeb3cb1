// GET /healthz, /readyz and /metrics

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/resources/resources.hpp"
#include "api/services/watched_streams.hpp"
#include "api/status/status_checks.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "mirror/status.hpp"
#include "store/backend/store_health.hpp"

#include <ctime>

namespace streamld::api {

namespace {

constexpr std::chrono::seconds probe_timeout{2}; // Probes for readiness come again soon.

/// Without the streams and consumers that are not for whoever asks.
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

} // namespace

route_list health_routes() {
    return {
        route("GET", "/healthz", right::public_, tell_health),
        route("GET", "/readyz", right::public_, tell_readiness),
        route("GET", "/metrics", right::monitor, tell_metrics),
    };
}

} // namespace streamld::api
