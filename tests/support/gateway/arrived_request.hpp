#pragma once
// A request as the door sees it: its head was read from a connection, nothing was judged yet. For
// plain calls of what stands between a head and its handler.

#include "api/admission.hpp"
#include "api/durable/append_queues.hpp"
#include "api/exchange/exchange.hpp"
#include "net/http_connection.hpp"
#include "retention/rule_registry.hpp"
#include "schemas/schema_registry.hpp"
#include "store/open/open_store.hpp"
#include "support/gateway/loopback.hpp"
#include "support/gateway/shard_loop.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace streamld::tests {

class arrived_request {
public:
    /// `extra`: header lines, each with its end. Without credential files the gateway is open.
    explicit arrived_request(
        std::string_view line, std::string_view extra = {}, auth::settings files = {}
    )
        : who_(std::move(files)), peers_(shard_) {
        limits.is_loopback = true;
        const std::string head =
            std::string(line) + " HTTP/1.1\r\nHost: localhost\r\n" + std::string(extra) + "\r\n";
        BOOST_REQUIRE(peers_.send(head));
        shard_.run(read_head());
    }

    ~arrived_request() {
        connection_->abort();
        shard_.run(services_.hub.close());
    }

    arrived_request(const arrived_request&) = delete;
    arrived_request& operator=(const arrived_request&) = delete;

    /// Runs the checks that precede a handler.
    void admit() {
        api::check_origin(request);
        const api::route& row = api::match_route(request);
        api::authorize(request, row, false);
        api::check_limits(request, row);
    }

    net::response answer_options() {
        net::response answer;
        api::check_origin(request);
        shard_.run(await_options(answer));
        return answer;
    }

private:
    boost::asio::awaitable<void> await_options(net::response& answer) {
        answer = co_await api::answer_options(request);
    }

    boost::asio::awaitable<void> read_head() {
        const auto state = co_await dynamic_cast<net::http_connection&>(*connection_).read_head();
        BOOST_REQUIRE((state == net::head_state::ready));
    }

    shard_loop shard_;
    temp_dir folder_;
    const std::unique_ptr<store::backend> opened_ =
        store::open_engine(folder_.file("events.db"), {}, nullptr);
    store::backend& engine_ = *opened_;
    fanout group_;
    auth::authenticator who_;
    net::connection_limits connection_limits_;
    net::connection_context context_{
        shard_.shard_turn, shard_.dog, shard_.counters, shard_.ways_out, connection_limits_};
    loopback peers_;
    std::unique_ptr<net::http_stream> connection_ =
        std::make_unique<net::http_connection>(std::move(peers_.server), context_);
    const std::string address_ = "127.0.0.1:8080";
    api::watched_streams watched_{engine_, {}};
    api::durable::append_queues appends_;
    schemas::schema_registry schemas_;
    retention::rule_registry rules_;
    summary_cache summaries_{0};
    api::shared_services shared_{
        engine_, group_, who_, rules_, schemas_, appends_, watched_, summaries_};
    api::shard_services services_{shared_, shard_.loop, {}, {}};

public:
    api::settings& limits = services_.settings;
    std::atomic<bool>& is_draining = shared_.is_draining;
    api::exchange request{services_, connection_, address_};
};

} // namespace streamld::tests
