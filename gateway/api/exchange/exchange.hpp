#pragma once
// exchange/ has what handlers get and give, for all rooms of api/: the request, its rights and
// parameters, problems, the parts that answers share.
//
// One request being answered: what a handler gets. Lives on the session's coroutine while the
// handler runs; everything in it is the shard's. Handlers are rows of api/routes.cpp.

#include "api/exchange/access.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/parameters.hpp"
#include "api/services/open_connections.hpp"
#include "api/services/settings.hpp"
#include "api/services/shared_limits.hpp"
#include "auth/authenticator.hpp"
#include "auth/origin.hpp"
#include "auth/tickets.hpp"
#include "base/nursery.hpp"
#include "base/watchdog.hpp"
#include "hub/fanout.hpp"
#include "hub/hub.hpp"
#include "hub/publisher.hpp"
#include "metrics/probes.hpp"
#include "net/http_connection.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/container/small_vector.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace streamld::mirror {
class status;
}

namespace streamld::retention {
class rule_book;
}

namespace streamld::schemas {
class schema_book;
}

namespace streamld::api {

class client_log;
class live_readers;
class store_sampler;
class watched_streams;
struct listed_reader;
struct reader_query;

namespace durable {
class append_lines;
}

/// What a shard lends to its sessions; all of it outlives them.
struct services {
    store::engine& engine;
    hub& shard_hub;
    fanout& all_shards;
    publisher& publishes;
    probes& shard_probes;
    turn& shard_turn;
    watchdog& shard_watchdog;
    open_connections& connections;
    auth::authenticator& who;           // All shards'.
    schemas::schema_book& schema_rules; // All shards'.
    auth::tickets& tickets;             // All shards'.
    nursery& sessions;
    client_log& clients;
    live_readers& readers;
    watched_streams& watched;             // All shards'.
    store_sampler& sampler;               // All shards'.
    durable::append_lines& appends;       // All shards'.
    retention::rule_book& rules;          // All shards'.
    const settings& limits;               // May change between two turns of the shard.
    shared_limits& shared;                // All shards'.
    const std::atomic<bool>& is_leaving;  // SIGTERM came: load balancers are told to look away.
    const std::atomic<bool>& is_draining; // Nothing new is begun.
    std::function<std::string()> metrics_text; // Renders /metrics.
    // How many readers a stream has, over all shards.
    std::function<boost::asio::awaitable<std::size_t>(std::string)> subscriptions_of;
    // Who reads, over all shards.
    std::function<boost::asio::awaitable<std::vector<listed_reader>>(reader_query)> list_readers;
    const mirror::status* mirroring = nullptr; // Null: this gateway is no mirror.
};

/// A path's variable segments, percent-decoded once: {s}, then {c} or {n}.
using path_names = boost::container::small_vector<std::string, 2>;

struct exchange {
    services& here;
    std::unique_ptr<net::http_connection>& connection; // Null once a stream or WebSocket has it.
    const std::string& local_address; // "127.0.0.1:8080", for requests without Host.
    std::string_view method = {};     // "GET" for HEAD too; `is_head` tells.
    std::string_view pattern = {};    // The row's: "/streams/{s}/events".
    bool is_head = false;
    bool is_surplus = false; // Of a connection beyond --max-connections.
    net::peer from = {};     // Who has connected; client() is who asks.
    path_names names = {};
    // What Accept prefers of the forms that the row offers. Empty: there is no choice, or none of
    // them is acceptable.
    std::optional<representation> accepted = {};
    parameters query = {}; // Decoded, checked against the row's known names.
    access rights = {};    // What its credential grants; read by admission, if the row asks.
    bool has_waited_for_keys = false;
    std::string_view ignored_credential = {}; // Why one was ignored, for the log. A literal.
    // A signed publish, whose signature is judged with its body: the secrets that there are.
    std::shared_ptr<const auth::webhook_secrets> webhook = {};
    // Whose page a browser asks for.
    auth::origin_verdict asked_by = auth::origin_verdict::absent;
    bool is_for_one_caller = false; // Caches that others use, too, must not keep the answer.
    // CORS; for every answer to this request.
    std::vector<std::pair<std::string, std::string>> common_headers = {};

    /// The session does this for answers that are returned; a handler that begins a stream does it
    /// for the stream's head.
    /// Links that begin at the root lead there also from behind a path prefix.
    void dress(net::response& head) const;

    /// An event stream that fails for a reason that will pass is not told so with a status.
    [[nodiscard]] bool is_event_stream() const noexcept {
        return accepted == representation::event_stream;
    }

    [[nodiscard]] const net::request& request() const noexcept { return connection->current(); }

    /// The target without its query, still encoded.
    [[nodiscard]] std::string_view path() const noexcept {
        const auto target = connection->current().target;
        return target.substr(0, target.find('?'));
    }

    /// "http://host:port" of this server as the client sees it, or --public-url. Perhaps with a
    /// path; never with a slash at its end.
    [[nodiscard]] std::string host_url() const;

    /// The client's address: the first one, seen from here, that is not a trusted proxy's. For logs
    /// and for limits of each address.
    [[nodiscard]] net::peer client() const;

    /// What stands behind the `?` of the target, still encoded.
    [[nodiscard]] std::string_view raw_query() const noexcept {
        const auto target = connection->current().target;
        const auto mark = target.find('?');
        return mark == std::string_view::npos ? std::string_view{} : target.substr(mark + 1);
    }

    [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const noexcept {
        return connection->current().find(name);
    }

    [[nodiscard]] store::deadline_t deadline() const {
        return std::chrono::steady_clock::now() + here.limits.store_timeout;
    }
};

/// The answer, or none if the handler has answered by itself (a stream, an upgrade): the
/// connection is over then.
using answer_t = boost::asio::awaitable<std::optional<net::response>>;
using handler = answer_t (*)(exchange& request);

} // namespace streamld::api
