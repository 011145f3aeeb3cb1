#pragma once
// A request as the door sees it: its head was read from a connection, nothing was judged yet. For
// plain calls of what stands between a head and its handler.

#include "api/durable/append_lines.hpp"
#include "api/exchange/client_log.hpp"
#include "api/exchange/exchange.hpp"
#include "api/services/live_readers.hpp"
#include "api/services/store_sampler.hpp"
#include "api/services/watched_streams.hpp"
#include "retention/rule_book.hpp"
#include "schemas/schema_book.hpp"
#include "support/gateway/loopback.hpp"
#include "support/gateway/scripted_engine.hpp"
#include "support/gateway/shard_loop.hpp"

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
        shard_.run(hub_.close());
    }

    arrived_request(const arrived_request&) = delete;
    arrived_request& operator=(const arrived_request&) = delete;

    api::settings limits;
    std::atomic<bool> is_leaving = false;
    std::atomic<bool> is_draining = false;

private:
    static void ignore_trouble(boost::system::error_code, std::string_view) {}

    boost::asio::awaitable<void> read_head() {
        const auto state = co_await connection_->read_head();
        BOOST_REQUIRE((state == net::head_state::ready));
    }

    shard_loop shard_;
    scripted_engine engine_{shard_.shard_turn};
    fanout group_{&ignore_trouble};
    hub hub_{engine_, group_, shard_.shard_turn, shard_.counters, hub_limits{}};
    api::shared_limits shared_;
    publisher publisher_{
        engine_, shard_.counters, shared_.waiting, is_draining, std::chrono::seconds{1}};
    api::open_connections connections_;
    std::atomic<std::uint64_t> reader_numbers_{0};
    api::live_readers readers_{reader_numbers_};
    auth::authenticator who_;
    auth::tickets tickets_{who_};
    net::connection_limits connection_limits_;
    net::connection_context context_{
        shard_.shard_turn, shard_.dog, shard_.counters, shard_.ways_out, connection_limits_};
    loopback peers_;
    std::unique_ptr<net::http_connection> connection_ =
        std::make_unique<net::http_connection>(std::move(peers_.server), context_);
    const std::string address_ = "127.0.0.1:8080";
    api::client_log client_log_{shard_.dog};
    api::watched_streams watched_{engine_, {}};
    api::store_sampler sampler_{engine_};
    api::durable::append_lines appends_;
    schemas::schema_book schemas_;
    retention::rule_book rules_;
    api::services lent_{
        .engine = engine_,
        .shard_hub = hub_,
        .all_shards = group_,
        .publishes = publisher_,
        .shard_probes = shard_.counters,
        .shard_turn = shard_.shard_turn,
        .shard_watchdog = shard_.dog,
        .connections = connections_,
        .who = who_,
        .schema_rules = schemas_,
        .tickets = tickets_,
        .sessions = shard_.children,
        .clients = client_log_,
        .readers = readers_,
        .watched = watched_,
        .sampler = sampler_,
        .appends = appends_,
        .rules = rules_,
        .limits = limits,
        .shared = shared_,
        .is_leaving = is_leaving,
        .is_draining = is_draining,
        .metrics_text = {},
        .subscriptions_of = {},
        .list_readers = {},
    };

public:
    api::exchange request{lent_, connection_, address_};
};

} // namespace streamld::tests
