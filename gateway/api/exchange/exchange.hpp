#pragma once
// The argument of every handler: one request, its client's rights, and the gateway's services. It
// lives on the session's coroutine while the handler runs. api/resources/ has the handlers.

#include "api/exchange/access.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/parameters.hpp"
#include "api/services/services.hpp"
#include "auth/origin.hpp"
#include "net/http_stream.hpp"

#include <boost/container/small_vector.hpp>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace streamld::api {

/// A path's variable segments, percent-decoded once: {s}, then {c} or {n}.
using path_names = boost::container::small_vector<std::string, 2>;

/// Serves the requests that follow on a connection that a handler has owned.
using connection_loop =
    boost::asio::awaitable<void> (*)(std::unique_ptr<net::http_stream>, shard_services&);

struct exchange {
    shard_services& shard;
    std::unique_ptr<net::http_stream>& http; // Null once an SSE or WebSocket session owns it.
    const std::string& local_address;        // "127.0.0.1:8080", for requests without Host.
    shared_services& shared = shard.shared;
    std::string_view method = {};  // "GET" for HEAD too; `is_head` tells.
    std::string_view pattern = {}; // The row's: "/streams/{s}/events".
    bool is_head = false;
    bool is_surplus = false; // Of a connection beyond --max-connections.
    // A shortage of memory is the only reason for `is_surplus`.
    bool is_short_of_memory = false;
    net::peer from = {}; // The direct peer, which can be a proxy; see client().
    path_names names = {};
    // What Accept prefers of the forms that the row offers. Empty: there is no choice, or none of
    // them is acceptable.
    std::optional<representation> accepted = {};
    parameters query = {}; // Decoded, checked against the row's known names.
    access rights = {};    // What its credential grants; read by admission, if the row asks.
    auth::right needed = auth::right::by_handler;  // What the route requires for stream().
    auth::digest_memo* last_token = nullptr;       // Null unless the connection is HTTP/1.x.
    connection_loop serve_next_requests = nullptr; // Null unless the connection is HTTP/1.x.
    std::string_view ignored_credential = {};      // Why one was ignored, for the log. A literal.
    // A signed publish, whose signature is judged with its body: the secrets that there are.
    std::shared_ptr<const auth::webhook_secrets> webhook = {};
    // Whose page a browser asks for.
    auth::origin_verdict asked_by = auth::origin_verdict::absent;
    bool is_for_one_caller = false; // Caches that others use, too, must not keep the answer.
    // CORS; for every answer to this request.
    std::vector<std::pair<std::string, std::string>> common_headers = {};

    /// Adds common_headers, and puts the proxy's path prefix before the links. The session calls it
    /// for returned responses; a handler calls it before it streams a response.
    void add_common_headers(net::response& head) const;

    /// An event stream that fails for a reason that will pass is not told so with a status.
    [[nodiscard]] bool is_event_stream() const noexcept {
        return accepted == representation::event_stream;
    }

    [[nodiscard]] const net::request& request() const noexcept { return http->current(); }

    /// The stream that the path names, or an empty view.
    [[nodiscard]] std::string_view stream() const noexcept {
        return pattern.find("{s}") == std::string_view::npos ? std::string_view() : names.front();
    }

    /// The target without its query, still encoded.
    [[nodiscard]] std::string_view path() const noexcept { return request().path; }

    /// "http://host:port" of this server as the client sees it, or --public-url. Perhaps with a
    /// path; never with a slash at its end.
    [[nodiscard]] std::string host_url() const;

    /// The client's address: the first one, seen from here, that is not a trusted proxy's. For logs
    /// and for limits of each address.
    [[nodiscard]] net::peer client() const;

    /// What stands behind the `?` of the target, still encoded.
    [[nodiscard]] std::string_view raw_query() const noexcept { return request().query; }

    [[nodiscard, gnu::always_inline]] std::optional<std::string_view> header(std::string_view name
    ) const noexcept {
        return http->current().find(name);
    }

    [[nodiscard]] store::deadline_t deadline() const {
        return std::chrono::steady_clock::now() + shard.settings.store_timeout;
    }

    [[nodiscard]] read_queue& queue() const noexcept {
        return method == "GET" ? shard.hub.queue : shard.writer_reads;
    }

    /// The view of the store whose priority is that of queue(). Hold a slot while you read it.
    [[nodiscard]] store::backend& engine() const noexcept {
        return method == "GET" ? shared.engine : shared.service_engine;
    }

    /// Reads the store within the limit on concurrent reads, as in
    /// `read(&store::log_reader::info, name)`. This adds the engine and the deadline as arguments.
    template <class Operation, class... Arguments>
    [[nodiscard]] auto read(Operation operation, Arguments... arguments) const {
        return queue().run_on(engine(), deadline(), operation, std::move(arguments)...);
    }

    /// For a read that has no final deadline argument.
    [[nodiscard]] boost::asio::awaitable<read_queue::slot> take_read_slot() const {
        return queue().take_slot(deadline());
    }
};

/// The response, or none if the handler has streamed its response or upgraded the connection.
using answer_t = boost::asio::awaitable<std::optional<net::response>>;
using handler = answer_t (*)(exchange& request);

} // namespace streamld::api
