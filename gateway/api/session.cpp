#include "api/session.hpp"

#include "api/admission.hpp"
#include "api/exchange/key_wait.hpp"
#include "api/exchange/unused_body.hpp"
#include "api/fault_answer.hpp"
#include "api/http/problem.hpp"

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

/// From the head that was read to its answer. True: go on with the next head.
boost::asio::awaitable<bool> answer_request(exchange& request) {
    std::optional<net::response> answer;
    auth::pending_fetch fetch;
    try {
        auto admitted = admit(request);
        answer = std::move(admitted.answer);
        if (admitted.row != nullptr) {
            if (request.method == "DELETE")
                co_await require_empty_body(request, "pass the options as query parameters");
            auto given = co_await admitted.row->answer(request);
            answer = std::move(given);
        }
    } catch (const keys_pending& pending) {
        fetch = pending.fetch;
    } catch (...) {
        answer = answer_to(request, std::current_exception());
    }
    if (fetch.source) {
        co_await wait_for_keys(request.shard, std::move(fetch));
        request.has_waited_for_keys = true;
        request.common_headers.clear();
        co_return co_await answer_request(request);
    }
    // A stream or a WebSocket has taken the connection, or the stream was the whole answer.
    if (!answer || !request.http) co_return false;
    if (request.http->is_streaming()) {
        // It failed after its stream had begun: a second head must not land in the body.
        request.http->abort();
        co_return false;
    }
    if (!answer->problem.empty()) log_rejection(request, *answer);
    request.add_common_headers(*answer);
    end_line(*answer);
    if (request.shared.is_draining) answer->must_close = true;
    request.http->respond(std::move(*answer));
    co_return true;
}

void answer_refusal(
    net::http_connection& connection, const net::peer& from, shard_services& shard
) {
    auto answer = problem(connection.why_refused()).to_response();
    answer.must_close = true;
    for (const auto& [name, value] : cors_of_unread(connection.refused_head(), shard.settings))
        answer.set(name, value);
    shard.client_log.refused(to_string(from), answer);
    connection.respond(std::move(answer));
}

} // namespace

boost::asio::awaitable<void> run_session(
    boost::asio::ip::tcp::socket socket,
    shard_services& shard,
    const net::connection_context& context
) {
    const auto from = net::peer_of(socket);
    const auto local = local_address(socket, from);
    auto owned = std::make_unique<net::http_connection>(std::move(socket), context);
    net::http_connection* const connection = owned.get();
    // If a handler takes ownership, the loop ends.
    std::unique_ptr<net::http_stream> http = std::move(owned);
    shard.connections.add(*connection);
    const bool is_surplus = shard.shared.limits.gate.is_crowded();
    if (shard.shared.is_draining) connection->serve_one_request();
    for (bool goes_on = true; goes_on;) {
        const auto state = co_await connection->read_head();
        if (state == net::head_state::closed) break;
        if (state == net::head_state::refused) {
            answer_refusal(*connection, from, shard);
            continue;
        }
        exchange request{shard, http, local};
        // Others may have left meanwhile.
        request.is_surplus = is_surplus && shard.shared.limits.gate.is_crowded();
        if (request.is_surplus) connection->turn_away();
        request.from = from;
        goes_on = co_await answer_request(request);
    }
}

} // namespace streamld::api
