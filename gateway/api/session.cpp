#include "api/session.hpp"

#include "api/admission.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "api/fault_answer.hpp"
#include "api/http/problem.hpp"
#include "api/routes.hpp"
#include "net/http2/connection.hpp"

#include <exception>
#include <memory>

namespace streamld::api {

namespace {

/// "127.0.0.1:8080", for requests without Host.
std::string local_address(const boost::asio::ip::tcp::socket& socket, const net::peer& from) {
    boost::system::error_code ec;
    const auto local = socket.local_endpoint(ec);
    if (ec || from.is_unix) return "localhost";
    const auto address = local.address().to_string();
    return (local.address().is_v6() ? '[' + address + ']' : address) + ':' +
           std::to_string(local.port());
}

/// A body is text, mostly, and somebody may read it in a terminal.
void end_line(net::response& answer) {
    auto& body = answer.body;
    if (!answer.is_exact && !body.empty() && body.back() != '\n') body += '\n';
}

/// Does not use the route, because a request can be rejected before it has one.
bool is_publish_attempt(const exchange& request) {
    const net::request& head = request.request();
    if (head.method == "PUT") return head.path.ends_with("/events");
    return head.method == "POST" &&
           (head.path.starts_with("/events") || is_below(head.path, "/streams") ||
            is_below(head.path, request.shard.settings.durable_path));
}

/// Returns true if the connection can read another request.
[[gnu::noinline]] bool send_response(exchange& request, net::response&& answer) {
    if (!request.http) return false; // An SSE or WebSocket session has taken the connection.
    if (request.http->is_streaming()) {
        // It failed after its stream had begun: a second head must not land in the body.
        request.http->abort();
        return false;
    }
    if (!answer.problem.empty()) log_rejection(request, answer);
    if (answer.status >= 400 && is_publish_attempt(request))
        request.shard.counters.publishes_rejected.add();
    request.add_common_headers(answer);
    end_line(answer);
    // A load balancer sends only new connections to another gateway.
    if (request.shared.is_leaving) answer.must_close = true;
    request.http->respond(std::move(answer));
    return true;
}

[[gnu::noinline]] boost::asio::awaitable<bool>
send_failure(exchange& request, std::exception_ptr failure) {
    net::response answer = answer_to(request, failure);
    if (!answer.is_aborted || request.is_head || !request.http || request.http->is_streaming())
        co_return send_response(request, std::move(answer));
    log_rejection(request, answer);
    request.add_common_headers(answer);
    const std::string body = std::exchange(answer.body, {});
    request.http->reset_if_incomplete();
    request.http->begin_stream(std::move(answer), false);
    request.http->out().push_copy(body);
    co_await request.http->drain_and_abort();
    co_return false;
}

/// Runs a repeatable handler. If its response exceeds the memory budget, this drops the response,
/// waits for that much memory, and runs the handler again. A waiter thus holds no memory.
[[gnu::noinline]] answer_t run_within_budget(exchange& request, const route& row) {
    for (;;) {
        memory_demand missing;
        try {
            auto answer = co_await row.answer(request);
            // The margin is for the fields around events that were too few to count.
            if (answer && request.http && request.http->memory().bytes() == 0 &&
                request.http->memory().counts(answer->body.size() / 2))
                require_response_memory(request, answer->body.size());
            co_return answer;
        } catch (const memory_needed& needed) {
            missing = needed.demand;
        }
        request.http->memory().release();
        const bool has_memory = co_await request.http->hold_memory(missing);
        if (!has_memory) throw memory_refusal(request);
        // The handler may have added headers, and the token may have expired during the wait.
        request.common_headers.clear();
        check_origin(request);
        authorize(request, match_route(request), /*may_wait=*/false);
        check_limits(request, row);
        if (must_wait_for_revocations(request)) co_await wait_for_revocations(request);
    }
}

/// The path of every request, from its head to its response. Returns true if the connection can
/// read another request.
[[gnu::flatten]] boost::asio::awaitable<bool> answer_request(exchange& request) {
    std::exception_ptr failure;
    try {
        check_origin(request);
        if (request.request().method == "OPTIONS")
            co_return send_response(request, co_await answer_options(request));
        const route& row = match_route(request);
        if (const auto fetch = authorize(request, row, /*may_wait=*/true); fetch.source) {
            co_await wait_for_keys(request.shard, fetch);
            authorize(request, row, /*may_wait=*/false);
        }
        check_limits(request, row);
        if (must_wait_for_revocations(request)) co_await wait_for_revocations(request);
        if (row.method == "DELETE")
            co_await require_empty_body(request, "pass the options as query parameters");
        auto handling = row.is_repeatable() ? run_within_budget(request, row) : row.answer(request);
        auto answer = co_await std::move(handling);
        if (!answer) co_return request.http && !request.http->is_streaming();
        // An outage may have delayed a read. A write has taken effect, so it must be reported.
        if (must_wait_for_revocations(request) && !row.is_write())
            co_await wait_for_revocations(request);
        co_return send_response(request, std::move(*answer));
    } catch (...) {
        failure = std::current_exception();
    }
    co_return co_await send_failure(request, failure);
}

/// What the requests of one connection have in common.
struct connection_info {
    net::peer from;
    std::string local_address;
    bool is_surplus = false; // It was opened beyond --max-connections.
};

net::response refusal_response(
    const net::refusal& refused, std::string_view head, const net::peer& from, shard_services& shard
) {
    auto answer = problem(refused).to_response();
    answer.must_close = true;
    for (const auto& [name, value] : cors_of_unread(head, shard.settings))
        answer.set(name, value);
    shard.client_log.refused(to_string(from), answer);
    return answer;
}

exchange begin_exchange(
    shard_services& shard, std::unique_ptr<net::http_stream>& http, const connection_info& info
) {
    exchange request{shard, http, info.local_address};
    // Other clients may have left since the connection was opened.
    // The reason is noted now, because the gate can change before the request is admitted.
    const net::connection_gate& gate = shard.shared.limits.gate;
    const bool is_full = info.is_surplus && gate.is_full();
    request.is_short_of_memory = info.is_surplus && !is_full && gate.is_short_of_memory();
    request.is_surplus = is_full || request.is_short_of_memory;
    if (request.is_surplus) http->turn_away();
    request.from = info.from;
    return request;
}

/// A browser reuses an HTTP/2 connection for other sites of the same certificate and address (RFC
/// 9113, 9.1.1). Status 421 makes it repeat such a request on a new connection.
bool is_misdirected(const net::http2::stream& stream, const std::string& public_url) {
    const net::tls_stream* const tls = stream.tls();
    const std::string_view authority = stream.current().find("Host").value_or("");
    if (tls == nullptr || public_url.empty() || authority == tls->server_name()) return false;
    const std::string own = auth::host_name(public_url);
    const std::string host = auth::host_name(authority);
    return host != own && auth::host_name(tls->server_name()) == own &&
           tls->has_certificate_for(host);
}

net::response misdirected_response() {
    const char* const detail = "this connection serves only the host of --public-url; open a new "
                               "connection for other hosts";
    return problem(kind::invalid_request, 421, detail).to_response();
}

boost::asio::awaitable<void> serve_http2_request(
    std::unique_ptr<net::http2::stream> owned, shard_services& shard, connection_info info
) {
    net::http2::stream& stream = *owned;
    std::unique_ptr<net::http_stream> http = std::move(owned);
    exchange request = begin_exchange(shard, http, info);
    bool has_responded = true;
    if (stream.refused())
        stream.respond(refusal_response(*stream.refused(), stream.head_text(), info.from, shard));
    else if (is_misdirected(stream, shard.settings.public_url))
        stream.respond(misdirected_response());
    else
        has_responded = co_await answer_request(request);
    if (has_responded) co_await stream.closed();
}

boost::asio::awaitable<void> serve_http2(
    std::unique_ptr<net::wire> link, std::string input, shard_services& shard, connection_info info
) {
    const bool is_trusted = shard.settings.trusted_proxies.contains(info.from);
    const auto connection = std::make_shared<net::http2::connection>(std::move(link), is_trusted);
    shard.connections.add(*connection);
    if (shard.shared.is_draining) connection->drain_after_response();
    net::http2::connection::request_handler handler = [&](auto stream) {
        if (shard.shared.is_leaving) connection->drain_after_response();
        connection_info own = info;
        if (stream->is_additional()) own.is_surplus = shard.shared.limits.gate.is_crowded();
        shard.sessions.spawn(
            "HTTP/2 request", serve_http2_request(std::move(stream), shard, std::move(own))
        );
    };
    co_await connection->run(std::move(input), std::move(handler));
}

boost::asio::awaitable<void>
resume_http1(std::unique_ptr<net::http_stream> http, shard_services& shard);

/// Serves requests until the connection closes, or a handler takes ownership of `http`.
boost::asio::awaitable<void>
serve_http1(std::unique_ptr<net::http_stream> http, shard_services& shard, bool is_surplus) {
    auto* const connection = static_cast<net::http_connection*>(http.get());
    connection_info info{net::peer_of(connection->socket())};
    info.local_address = local_address(connection->socket(), info.from);
    info.is_surplus = is_surplus;
    if (shard.shared.is_draining) connection->close_after_response();
    auth::digest_memo last_token;
    for (bool goes_on = true; goes_on;) {
        const auto state = co_await connection->read_head();
        if (state == net::head_state::closed) break;
        if (state == net::head_state::http2) {
            auto rest = connection->hand_over();
            shard.sessions.spawn(
                "HTTP/2 session",
                serve_http2(std::move(rest.link), std::move(rest.already_read), shard, info)
            );
            break;
        }
        if (state == net::head_state::refused) {
            connection->respond(refusal_response(
                connection->why_refused(), connection->refused_head(), info.from, shard
            ));
            continue;
        }
        exchange request = begin_exchange(shard, http, info);
        request.last_token = &last_token;
        request.serve_next_requests = &resume_http1;
        goes_on = co_await answer_request(request);
    }
}

boost::asio::awaitable<void>
resume_http1(std::unique_ptr<net::http_stream> http, shard_services& shard) {
    // A proxy keeps the connection in its pool, where it must not count for the client that has
    // left.
    http->client_place() = {};
    return serve_http1(std::move(http), shard, false);
}

} // namespace

boost::asio::awaitable<void> run_session(
    boost::asio::ip::tcp::socket socket,
    shard_services& shard,
    const net::connection_context& context
) {
    auto connection = std::make_unique<net::http_connection>(std::move(socket), context);
    shard.connections.add(*connection);
    co_await serve_http1(std::move(connection), shard, shard.shared.limits.gate.is_crowded());
}

} // namespace streamld::api
