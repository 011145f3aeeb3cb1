#include "api/websocket/websocket_session.hpp"

#include "api/exchange/client.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "base/job_log.hpp"

#include <boost/asio/this_coro.hpp>

namespace streamld::api {

websocket_session::websocket_session(
    websocket_client client, websocket_options options, websocket_start start
)
    : client_(std::move(client)), jobs_(client_.shard.turn, log::failed_jobs_of("api")),
      subscriptions_(client_, jobs_, std::move(options.ref_json)),
      token_(client_, subscriptions_, std::move(options.waiting)),
      wants_heartbeats_(options.wants_heartbeats),
      heartbeat_at_(watchdog::clock::now() + client_.shard.settings.heartbeat),
      watch_(client_.shard.watchdog, [this](watchdog::clock::time_point now) { on_tick(now); }) {
    subscriptions_.begin(std::move(start));
}

boost::asio::awaitable<void> websocket_session::run(std::unique_ptr<websocket_session> session) {
    std::exception_ptr failure;
    try {
        for (;;) {
            const bool has_message = co_await session->client_.connection->read();
            if (!has_message) break;
            co_await session->take_message();
        }
    } catch (...) {
        failure = std::current_exception();
    }
    // The jobs refer to the session, so it must wait for them even if it was cancelled.
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    co_await session->end(failure);
}

boost::asio::awaitable<void> websocket_session::take_message() {
    std::string ref_json;
    std::optional<problem> fault;
    std::optional<bool> is_publish;
    try {
        const websocket_message message{client_.connection->message()};
        is_publish = message.type() == "Publish";
        ref_json = message.ref_json();
        co_await dispatch(message);
    } catch (const problem_with_ref& refused) {
        fault = refused;
        ref_json = refused.ref_json;
    } catch (const problem& refused) {
        fault = refused;
    } catch (const store::error& refused) {
        fault.emplace(refused);
    }
    if (!fault) co_return;
    // A message that cannot be parsed has no type.
    if (is_publish.value_or(client_.connection->message().find("\"Publish\"") != std::string::npos))
        client_.shard.counters.publishes_rejected.add();
    // Some clients send a text ping every few seconds, which would crowd out the other lines.
    if (fault->detail() != no_ping_needed) client_.log_rejection(fault->log_reason());
    client_.send(fault->to_message(ref_json));
}

/// The views in `message` are valid until the next read of the connection.
boost::asio::awaitable<void> websocket_session::dispatch(const websocket_message& message) {
    const std::string& type = message.type();
    if (!client_.rights.is_known() && type != "Authenticate") {
        if (type == "Publish") client_.shard.counters.publishes_rejected.add();
        client_.log_rejection("a token is required");
        co_return token_.close_for_missing_token();
    }
    if (message.is_ping()) throw problem(kind::invalid_request, no_ping_needed);
    // A client can always replace its token or end a subscription. A publish waits in its pipeline.
    if (must_wait_for_revocations(client_.rights) && type != "Publish" && type != "Authenticate" &&
        type != "Unsubscribe")
        co_await wait_for_revocations(client_.shard, client_.rights);
    if (type == "Publish") {
        if (!publisher_) publisher_ = std::make_unique<websocket_publisher>(client_, jobs_);
        co_await publisher_->begin(message);
    } else if (type == "SubscriptionRequest") {
        co_await subscriptions_.subscribe(message);
    } else if (type == "Unsubscribe") {
        subscriptions_.unsubscribe(message);
    } else if (type == "SaveOffset") {
        co_await subscriptions_.save_offset(message);
    } else if (type == "Authenticate") {
        co_await token_.authenticate(message);
    } else {
        throw problem_with_input(kind::invalid_request, "unknown @type ", quote_input(type));
    }
}

boost::asio::awaitable<void> websocket_session::end(std::exception_ptr failure) {
    if (const char* const reason = client_.connection->rejection()) client_.log_rejection(reason);
    subscriptions_.close(client_.connection->out().why_closed());
    if (publisher_) publisher_->release_lease();
    const bool is_cancelled = co_await jobs_.join_though_cancelled();
    publisher_.reset();
    if (failure && !is_cancelled) log::failed_jobs_of("api")("websocket session", failure);
    if (failure || is_cancelled) {
        client_.connection->abort();
        co_return;
    }
    co_await boost::asio::this_coro::throw_if_cancelled(true);
    co_await client_.connection->shutdown();
}

void websocket_session::on_tick(watchdog::clock::time_point now) {
    const shard_services& shard = client_.shard;
    token_.check(now);
    if (publisher_ && publisher_->has_lease_lapsed())
        client_.connection->start_close(try_again_later, "the connection's keys may have expired");
    if (now >= heartbeat_at_) {
        heartbeat_at_ = now + shard.settings.heartbeat;
        subscriptions_.report_positions();
        if (wants_heartbeats_ && client_.rights.is_known() && client_.connection->out().is_ready())
            client_.send(heartbeat_message);
    }
    if (!shard.shared.is_draining.load(std::memory_order_relaxed)) return;
    if (!close_at_) close_at_ = now + drain_delay(shard, shard.settings.drain * 8 / 10);
    if (now >= *close_at_)
        client_.connection->start_close({1012, ending::shutdown}, "the gateway is shutting down");
}

} // namespace streamld::api
