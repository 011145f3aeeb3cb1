#include "api/admission.hpp"

#include "api/durable/wire.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/credential.hpp"
#include "api/http/headers.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/problem.hpp"
#include "api/publish/event_broker.hpp"
#include "api/publish/streaming_publish.hpp"
#include "api/publish/webhook.hpp"
#include "api/routes.hpp"
#include "base/ascii.hpp"
#include "base/concat.hpp"
#include "base/split.hpp"
#include "net/forwarding.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace streamld::api {

namespace {

using net::address_counts;

void allow_reading(exchange& request, std::string_view origin, const auth::access_rules& rules) {
    for (auto& each : auth::cors_headers(origin, rules))
        request.common_headers.push_back(std::move(each));
}

/// A proxy that names no client can still show that it serves a public name.
bool seems_forwarded(const net::request& head) {
    if (net::has_remote_client(head)) return true;
    const auto host = head.find("X-Forwarded-Host");
    return host && !head.find("X-Forwarded-For") && !auth::is_local_url(*host);
}

/// Only an open gateway needs this check: neither a proxy's visitor nor a page under another host
/// name has a token.
void require_local_client(const exchange& request) {
    const bool is_allowed = request.shard.settings.is_insecure_open;
    if (!is_allowed && seems_forwarded(request.request()))
        throw problem(
            kind::forbidden,
            concat(
                "this gateway requires no token, so it serves only its own machine, and the "
                "request seems to come through a proxy; ",
                auth::open_gateway_remedies
            )
        );
    if (has_allowed_host(request)) return;
    throw problem(
        kind::forbidden,
        concat(
            "the Host ",
            api::quote_input(request.header("Host").value_or("")),
            " is not allowed; without tokens, the gateway accepts only localhost and the host of "
            "--public-url, to prevent DNS rebinding; ",
            auth::open_gateway_remedies,
            " and --public-url"
        )
    );
}

net::response options_answer(const std::string& allow) {
    net::response answer(204);
    answer.set("Allow", allow);
    return answer;
}

/// An unknown path also gets this response, so that the page can read the 404 of its request.
net::response preflight_answer(const exchange& request) {
    auth::preflight asked;
    asked.headers = request.header("Access-Control-Request-Headers").value_or("");
    asked.asks_for_private_network =
        request.header("Access-Control-Request-Private-Network") == "true";
    net::response answer(204);
    for (const auto& [name, value] : auth::preflight_headers(asked))
        answer.set(name, value);
    return answer;
}

problem unknown_method(std::string_view method, std::string_view path, const std::string& allow) {
    std::string detail = "this path supports only " + allow;
    if (method == "POST") detail += "; publish to /streams/{name}/events";
    if (method == "PUT" && path.starts_with("/streams/") && path.ends_with("/events"))
        detail += "; to publish a JSON file as one event, use curl --json @FILE instead of -T; to "
                  "publish the input of curl -T - as one event or batch, add -X POST; to publish "
                  "each line as a separate event, add ?each=line";
    problem refusal(kind::method_not_allowed, std::move(detail));
    refusal.with_allow(allow);
    return refusal;
}

route_match find_any_route(exchange& request) {
    const std::string_view method = request.request().method;
    const std::string& mount = request.shard.settings.durable_path;
    if (is_below(request.path(), mount)) {
        durable::add_common_headers(request);
        return find_durable_route(method, request.path(), mount);
    }
    if (method == "PUT" && is_streaming_publish(request)) {
        auto found = find_route("POST", request.path());
        if (found.row != nullptr && found.row->has(trait::accepts_streaming_put)) return found;
    }
    return find_route(method, request.path());
}

/// The connection holds its place among those of its address until it ends.
void check_address(exchange& request) {
    address_counts& addresses = request.shared.limits.by_address;
    if (!addresses.has_limit()) return;
    const std::uint64_t client = client_of(request);
    address_counts::place& place = request.http->client_place();
    if (place.is_of(client)) return;
    place = addresses.enter(client);
    if (place) return;
    request.http->turn_away();
    throw request.shared.limits.refuse(limit::connections_per_address, request.shard.counters);
}

/// A shortage of memory refuses new readers, but not publishers, whom the budget limits.
bool is_turned_away(const exchange& request) {
    const bool is_reader =
        request.request().method == "GET" && request.path() != "/streamld/status";
    return is_reader || !request.is_short_of_memory;
}

void check_room(exchange& request) {
    if (is_operation(request.path())) return;
    if (request.is_surplus && is_turned_away(request))
        throw request.shared.limits.refuse(limit::connections, request.shard.counters);
    check_address(request);
}

parameters known_parameters(std::string_view query, const route& row) {
    std::string known;
    while (!query.empty()) {
        const auto pair = take_query_pair(query);
        if (std::ranges::count(row.query_names, pair.name) > 0)
            known.append(pair.name).append("=").append(pair.value) += '&';
    }
    return {known, row.query_names};
}

/// Returns the first header of that name, because a repetition may be the fault of the head.
std::optional<std::string_view> find_header(std::string_view head, std::string_view name) {
    while (!head.empty()) {
        std::string_view line = take_part(head, '\n');
        if (equals_ignoring_case(take_until(line, ':'), name)) return trimmed(line, " \t\r");
    }
    return std::nullopt;
}

} // namespace

auth::header_list cors_of_unread(std::string_view head, const settings& limits) {
    const auto rules = limits.access_rules();
    const auto origin = find_header(head, "Origin");
    if (auth::judge_origin(origin, std::nullopt, rules) != auth::origin_verdict::listed) return {};
    return auth::cors_headers(*origin, rules);
}

[[gnu::noinline]] void check_origin(exchange& request) {
    request.is_for_one_caller = is_for_one_caller(request);
    const auto& limits = request.shard.settings;
    const auto rules = limits.access_rules();
    const auto& head = request.request();
    const auto host = head.find("Host");
    auto origin = head.find("Origin");
    if (origin && head.count("Origin") == 1 && has_broker_origin(head)) origin.reset();
    const bool is_for_anyone = is_operation(head.path);
    if (!limits.allowed_origins.empty()) request.common_headers.emplace_back("Vary", "Origin");
    const auto verdict = auth::judge_origin(origin, host, rules);
    request.asked_by = verdict;
    if (verdict == auth::origin_verdict::listed) allow_reading(request, *origin, rules);
    if (request.shared.authenticator.is_open() && (!is_for_anyone || head.path == "/metrics"))
        require_local_client(request);
    if (origin && head.count("Origin") > 1)
        throw problem(kind::invalid_request, "the request has more than one Origin header");
    if (verdict == auth::origin_verdict::refused && !is_for_anyone)
        throw problem(
            kind::forbidden,
            "the origin " + api::quote_input(origin.value_or("")) +
                " is not allowed (CORS); add it to the gateway's --allow-origin"
        );
}

boost::asio::awaitable<net::response> answer_options(exchange& request) {
    if (request.request().target == "*")
        co_return options_answer("GET, HEAD, POST, PUT, DELETE, OPTIONS");
    if (request.asked_by == auth::origin_verdict::listed &&
        request.header("Access-Control-Request-Method"))
        co_return preflight_answer(request);
    const std::string allow = find_any_route(request).allow;
    // A CloudEvents broker asks whether it may publish, and the answer depends on its token.
    const auto broker = request.header("WebHook-Request-Origin");
    if (!broker || is_below(request.path(), request.shard.settings.durable_path))
        co_return options_answer(allow);
    const route_match found = find_route("POST", request.path());
    if (found.row == nullptr || !found.row->has(trait::accepts_webhooks))
        co_return options_answer(allow);
    const access rights = co_await authenticate(request, ticket_rule::never);
    rights.require(right::publish, found.names.front());
    co_return allow_broker(*broker);
}

[[gnu::noinline]] const route& match_route(exchange& request) {
    const net::request& head = request.request();
    route_match found = find_any_route(request);
    if (found.row == nullptr) throw unknown_method(head.method, request.path(), found.allow);
    const route& row = *found.row;
    request.method = row.method;
    request.pattern = row.pattern;
    request.is_head = head.method == "HEAD";
    // This is cheaper than the move assignment of a small_vector.
    request.names.clear();
    for (std::string& name : found.names)
        request.names.push_back(std::move(name));
    if (row.offers != nullptr)
        request.accepted = negotiate(joined_header(head, "Accept"), row.offers(head.query));
    return row;
}

[[gnu::noinline]] auth::pending_fetch
authorize(exchange& request, const route& row, bool may_wait) {
    auth::pending_fetch fetch;
    if (row.has(trait::accepts_webhooks)) request.webhook = find_webhook(request);
    if (request.shared.authenticator.is_open()) return fetch;
    if (row.needed == right::public_ || row.needed == right::by_handler) return fetch;
    request.needed = row.needed;
    const auto tickets = request.is_event_stream() ? ticket_rule::event_stream : ticket_rule::never;
    request.rights = identify(request, tickets, may_wait ? &fetch : nullptr);
    if (fetch.source) return fetch;
    if (request.rights.is_anonymous() && request.webhook != nullptr)
        request.rights = access(nullptr);
    const bool is_signed_only = request.webhook != nullptr && !request.rights.is_known();
    const bool has_token = request.rights.is_known() && !request.rights.is_anonymous();
    if (!has_token && request.webhook == nullptr && has_webhook_signature(request))
        request.ignored_credential = "the webhook signature was ignored, because no line of "
                                     "--webhooks has its scheme and matches the stream";
    if (!is_signed_only) request.rights.require(row.needed, request.stream());
    return fetch;
}

[[gnu::noinline]] void check_limits(exchange& request, const route& row) {
    if (row.is_write()) refuse_on_replica(request.shard);
    if (row.needed == right::publish && !request.names.empty())
        refuse_mirrored(request.shard, request.names.front());
    check_room(request);
    if (row.has(trait::refused_in_drain)) refuse_while_draining(request, "work");
    const std::string_view query = request.raw_query();
    if (query.empty() || row.has(trait::ignores_query)) return;
    request.query = row.has(trait::ignores_unknown_parameters) ? known_parameters(query, row)
                                                               : parameters(query, row.query_names);
}

} // namespace streamld::api
