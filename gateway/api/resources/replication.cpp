// GET /replication: the handshake of the WebSocket replication binding
// (docs/reference/websocket.md).

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/read/stream_name.hpp"
#include "api/websocket/websocket_session.hpp"
#include "auth/policy.hpp"
#include "base/ascii.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace streamld::api {

namespace {

/// The first known subprotocol that is offered (a list, perhaps over several lines), or empty.
std::string choose_subprotocol(const net::request& head) {
    for (const net::header_field& field : head.headers) {
        if (!equals_ignoring_case(field.name, "Sec-WebSocket-Protocol")) continue;
        std::string_view rest = field.value;
        while (!rest.empty()) {
            const std::string_view offered = take_until(rest, ',');
            if (offered == "streamld" || offered == "streamld.ld+json") return std::string{offered};
        }
    }
    return {};
}

bool has_read_option(const parameters& query, bool only_starts) {
    return std::ranges::any_of(read_options(), [&](const read_option& option) {
        return (option.is_start || !only_starts) && query.find(option.name) != nullptr;
    });
}

std::vector<subscribe_request> read_queries(const exchange& request, const own_names& names) {
    if (names_pattern(request.query)) return {read_pattern_subscription(request.query)};
    const std::size_t most = request.shard.settings.subscriptions_per_connection_max;
    if (request.query.all("stream").size() > most) {
        request.shard.counters.refused(limit::subscriptions);
        throw problem(
            kind::invalid_parameter,
            "a connection can subscribe to at most " + std::to_string(most) + " streams"
        );
    }
    std::vector<subscribe_request> asked;
    std::set<std::string> seen;
    for (const std::string& text : request.query.all("stream")) {
        std::string stream = resolve_stream_name(text, names.host, names.public_url);
        if (!seen.insert(stream).second)
            throw problem(kind::invalid_parameter, "the same stream is specified more than once");
        asked.push_back(
            read_subscribe_request(std::move(stream), request.query, store::start_kind::live)
        );
    }
    if (asked.empty() && has_read_option(request.query, false))
        throw problem(kind::invalid_parameter, "a start option such as `after` requires `stream`");
    return asked;
}

/// If not, the subscriptions wait for a token. A pattern that started without it would silently
/// skip the events of the token's streams.
bool covers_all(const access& rights, const std::vector<subscribe_request>& asked) {
    return std::ranges::all_of(asked, [&rights](const subscribe_request& one) {
        if (one.pattern)
            return rights.may(
                auth::right::subscribe, auth::any_name_with(one.pattern->names.prefix)
            );
        return rights.may(auth::right::subscribe, one.stream) &&
               (one.start.consumer.empty() ||
                rights.may_use_consumer(one.stream, one.start.consumer));
    });
}

bool wants_heartbeats(const parameters& query) {
    const std::string* const form = query.find("heartbeat");
    if (form != nullptr && *form != "message")
        throw problem(kind::invalid_parameter, "`heartbeat` accepts only the value message");
    return form != nullptr;
}

net::response refuse_upgrade(const net::refusal& fault) {
    net::response answer = problem(fault).to_response();
    if (fault.status == 426) {
        answer.set("Upgrade", "websocket");
        answer.has_upgrade = true;
        answer.set("Sec-WebSocket-Version", "13");
    }
    return answer;
}

/// Clients come by few names: a shard's newest ones share theirs.
std::shared_ptr<const own_names> share(own_names names) {
    thread_local std::shared_ptr<const own_names> last;
    if (!last || last->host != names.host || last->public_url != names.public_url)
        last = std::make_shared<const own_names>(std::move(names));
    return last;
}

answer_t answer_replication(exchange& request) {
    own_names names;
    names.host = request.header("Host").value_or("");
    names.public_url = request.host_url();
    std::vector<subscribe_request> asked = read_queries(request, names);
    websocket_options options{.wants_heartbeats = wants_heartbeats(request.query)};
    const std::string* const ref = request.query.find("ref");
    if (ref != nullptr && !store::is_valid_key(*ref))
        throw problem(
            kind::invalid_parameter,
            "`ref` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    if (ref != nullptr) append_json_string(options.ref_json, *ref);
    for (subscribe_request& one : asked)
        one.allows_missing_snapshot = ref != nullptr;
    shard_services& shard = request.shard;
    const std::string subprotocol = choose_subprotocol(request.request());
    auto connection = std::make_unique<net::websocket_connection>(shard.turn.loop());
    const auto rejection = co_await connection->accept(
        request.request(), subprotocol, shard.settings.may_deflate_websockets
    );
    if (rejection) co_return refuse_upgrade(*rejection);
    const bool resumes = has_read_option(request.query, true);
    // A client without a credential must send its token in the first message.
    const auto tickets = resumes ? ticket_rule::resumed_websocket : ticket_rule::websocket;
    access rights = co_await authenticate(request, tickets);
    refuse_while_draining(request, "work"); // It may have begun during a wait for keys.
    if (rights.is_anonymous() && !covers_all(rights, asked)) rights = access(nullptr);
    if (rights.is_known())
        for (const subscribe_request& one : asked)
            require_read_permission(rights, one);
    rights.take_seat();
    websocket_client client{shard, std::move(connection), std::move(rights)};
    client.is_jsonld = subprotocol == "streamld.ld+json";
    websocket_start start;
    if (client.rights.is_known())
        start = co_await open_subscriptions(client, std::exchange(asked, {}));
    options.waiting = std::move(asked);
    client.who = live_client_of(request, transport::websocket);
    client.who.token = client.rights.allowed();
    client.names = share(std::move(names));
    client.address_key = client_of(request);
    client.connection->attach(std::move(request.http));
    auto session = std::make_unique<websocket_session>(
        std::move(client), std::move(options), std::move(start)
    );
    shard.sessions.spawn("websocket session", websocket_session::run(std::move(session)));
    co_return std::nullopt;
}

} // namespace

route_list replication_routes() {
    return {
        route("GET", "/replication", right::by_handler, answer_replication)
            .with_query(with_read_options({"stream", "match", "heartbeat", "ref"}))
            .with(trait::refused_in_drain),
    };
}

} // namespace streamld::api
