#include "api/admission.hpp"

#include "api/durable/handlers.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/credential.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/headers.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/problem.hpp"
#include "api/publish/event_broker.hpp"
#include "api/publish/streaming_publish.hpp"
#include "api/publish/webhook.hpp"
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

/// Host and Origin (docs/reference/authentication.md). A browser tells both; nobody else has to.
auth::origin_verdict guard(exchange& request) {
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
    return verdict;
}

net::response options_answer(const std::string& allow) {
    net::response answer(204);
    answer.set("Allow", allow);
    return answer;
}

/// For a path that does not exist, too: else the page could not read the 404 of its request.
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

/// `curl -T -` sends PUT, so a streaming publish accepts that method in place of POST.
route_match find_api_route(const exchange& request) {
    const std::string_view method = request.request().method;
    if (method == "PUT" && is_streaming_publish(request)) {
        auto found = find_route("POST", request.path());
        if (found.row != nullptr && found.row->answer == &publish_events) return found;
    }
    return find_route(method, request.path());
}

void check_right(exchange& request, const route& row) {
    if (row.answer == &publish_events) request.webhook = find_webhook(request);
    if (request.shared.authenticator.is_open()) return;
    if (row.needed == auth::right::public_ || row.needed == auth::right::by_handler) return;
    request.needed = row.needed;
    request.rights = identify(
        request, request.is_event_stream() ? ticket_rule::event_stream : ticket_rule::never
    );
    if (request.rights.is_anonymous() && request.webhook != nullptr)
        request.rights = access(nullptr);
    const bool is_signed_only = request.webhook != nullptr && !request.rights.is_known();
    const bool has_token = request.rights.is_known() && !request.rights.is_anonymous();
    if (!has_token && request.webhook == nullptr && has_webhook_signature(request))
        request.ignored_credential = "the webhook signature was ignored, because no line of "
                                     "--webhooks has its scheme and matches the stream";
    if (!is_signed_only) request.rights.require(row.needed, request.stream());
}

/// A CloudEvents broker asks whether it may publish, and the answer depends on its token.
std::optional<net::response> validate_broker(exchange& request) {
    const auto origin = request.header("WebHook-Request-Origin");
    if (!origin) return std::nullopt;
    const route_match found = find_route("POST", request.path());
    if (found.row == nullptr || found.row->answer != &publish_events) return std::nullopt;
    identify(request, ticket_rule::never).require(auth::right::publish, found.names.front());
    return allow_broker(*origin);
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

/// A file ignores its query, because pages add one such as ?v=2 to bypass caches.
bool serves_file(const route& row) noexcept {
    return row.answer == &get_module || row.answer == &get_asset || row.answer == &get_example;
}

/// Durable Streams lets clients add parameters of their own.
parameters known_parameters(std::string_view query, const route& row) {
    std::string known;
    while (!query.empty()) {
        const auto pair = take_query_pair(query);
        if (std::ranges::count(row.query_names, pair.name) > 0)
            known.append(pair.name).append("=").append(pair.value) += '&';
    }
    return {known, row.query_names};
}

/// The first of that name; the others may be what is wrong with the head.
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

[[gnu::noinline]] admission admit(exchange& request) {
    const auto& head = request.request();
    request.is_for_one_caller = is_for_one_caller(request);
    const auto verdict = guard(request);
    if (head.target == "*") // OPTIONS only; the parser lets no other method through.
        return {nullptr, options_answer("GET, HEAD, POST, PUT, DELETE, OPTIONS")};
    if (head.method == "OPTIONS" && verdict == auth::origin_verdict::listed &&
        request.header("Access-Control-Request-Method"))
        return {nullptr, preflight_answer(request)};
    const auto& mount = request.shard.settings.durable_path;
    const bool is_durable = is_below(head.path, mount);
    if (is_durable) durable::add_common_headers(request);
    auto found = is_durable ? find_durable_route(head.method, request.path(), mount)
                            : find_api_route(request);
    if (head.method == "OPTIONS") {
        auto validation = is_durable ? std::nullopt : validate_broker(request);
        return {nullptr, validation.value_or(options_answer(found.allow))};
    }
    if (found.row == nullptr) throw unknown_method(head.method, request.path(), found.allow);
    const auto& row = *found.row;
    request.method = row.method;
    request.pattern = row.pattern;
    request.is_head = head.method == "HEAD";
    // This is cheaper than the move assignment of a small_vector.
    request.names.clear();
    for (std::string& name : found.names)
        request.names.push_back(std::move(name));
    if (!row.offers.empty())
        request.accepted =
            negotiate(joined_header(head, "Accept"), offers_of(row, request.raw_query()));
    check_right(request, row);
    if (row.is_write()) refuse_on_replica(request.shard);
    if (row.needed == auth::right::publish && !request.names.empty())
        refuse_mirrored(request.shard, request.names.front());
    check_room(request);
    if (row.is_new_work) refuse_while_draining(request, "work");
    if (head.query.empty() || serves_file(row)) return {&row, std::nullopt};
    request.query = is_durable ? known_parameters(request.raw_query(), row)
                               : parameters(request.raw_query(), row.query_names);
    return {&row, std::nullopt};
}

} // namespace streamld::api
