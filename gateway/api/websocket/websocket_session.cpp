#include "api/websocket/websocket_session.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/key_wait.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "api/http/problem.hpp"
#include "api/publish/publication.hpp"
#include "api/publish/write_admission.hpp"
#include "api/read/last_search.hpp"
#include "api/read/saved_positions.hpp"
#include "api/websocket/websocket_answers.hpp"
#include "auth/policy.hpp"
#include "base/job_log.hpp"
#include "delivery/websocket_sink.hpp"
#include "retention/rule_registry.hpp"

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t message_overhead_max = 64 * 1024;    // Around a payload of the greatest size.
constexpr std::size_t first_message_bytes_max = 32 * 1024; // A token, from a client still unknown.
constexpr std::size_t publish_overhead_bytes = 1024;       // The coroutines of a queued publish.
constexpr std::size_t cancelled_searches_max = 100;        // Each stays until its next turn.

constexpr net::close_cause service_restart{1012, ending::shutdown};
constexpr net::close_cause grants_changed{1012, ending::reconfigured};
constexpr net::close_cause try_again_later{1013, ending::store_failed};
constexpr net::close_cause token_wanted{4401, ending::unauthorized};
constexpr net::close_cause token_expired{4401, ending::expired};

constexpr std::chrono::seconds token_patience{10};

} // namespace

websocket_session::websocket_session(
    shard_services& shard,
    std::unique_ptr<net::websocket_connection> connection,
    access rights,
    std::shared_ptr<const own_names> names,
    bool is_jsonld,
    std::vector<subscribe_request> asked,
    live_client who
)
    : shard_(shard), who_(std::move(who)), connection_(std::move(connection)),
      rights_(std::move(rights)), names_(std::move(names)), asked_(std::move(asked)),
      jobs_(shard.turn, log::failed_jobs_of("api")),
      subscriptions_(
          shard,
          who_,
          jobs_,
          [this](const auto& ended, ending why) { subscription_ended(ended.read.source(), why); }
      ),
      is_jsonld_(is_jsonld), heartbeat_at_(watchdog::clock::now() + shard.settings.heartbeat),
      watch_(shard.watchdog, [this](watchdog::clock::time_point now) { look(now); }) {}

void websocket_session::update_message_limit() {
    const bool is_unidentified =
        !rights_.is_known() || (rights_.is_anonymous() && !rights_.may(auth::right::publish, {}));
    connection_->set_message_limit(
        is_unidentified ? first_message_bytes_max
                        : shard_.settings.payload_bytes_max + message_overhead_max
    );
}

boost::asio::awaitable<void> websocket_session::run(std::unique_ptr<websocket_session> session) {
    std::exception_ptr failure;
    try {
        session->update_message_limit();
        for (;;) {
            const bool has_message = co_await session->connection_->read();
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

boost::asio::awaitable<void> websocket_session::end(std::exception_ptr failure) {
    const ending why = connection_->out().why_closed();
    for (const auto* entry : subscriptions_.entries())
        last_positions_.push_back(entry->read.source().place());
    if (const char* const reason = connection_->rejection())
        shard_.client_log.refused_message(who_.address, reason);
    shard_.client_log.ended(who_, why, last_positions_);
    subscriptions_.stop_all(why);
    for (pending_search& search : searches_)
        search.is_cancelled = true;
    if (lease_) lease_->release(); // A blocked publish must not delay the other keys.
    const bool is_cancelled = co_await jobs_.join_though_cancelled();
    lease_.reset();
    if (failure && !is_cancelled) log::failed_jobs_of("api")("websocket session", failure);
    if (failure || is_cancelled) {
        connection_->abort();
        co_return;
    }
    co_await boost::asio::this_coro::throw_if_cancelled(true);
    co_await connection_->shutdown();
}

// The handshake is answered, so a fault is told in a message.
void websocket_session::begin(websocket_start start) {
    for (auto& result : start.subscriptions) {
        if (const auto* rejection = std::get_if<problem>(&result))
            reject(*rejection, url_ref_json_);
        else
            start_subscription(
                std::get<subscription_start>(std::move(result)), url_ref_json_, true
            );
    }
    if (start.has_store_failed) close_after_store_failure();
}

void websocket_session::reject(const problem& rejection, std::string_view ref_json) {
    shard_.client_log.refused_message(who_.address, rejection.log_reason());
    send(rejection.to_message(ref_json));
}

void websocket_session::close_after_store_failure() {
    connection_->start_close(try_again_later, "the store cannot be read at the moment");
}

void websocket_session::subscription_ended(const subscription& ended, ending why) {
    constexpr std::size_t logged_positions_max = 100;
    if (why == ending::store_failed) close_after_store_failure();
    const bool ends_connection = why == ending::store_failed || why == ending::shutdown;
    if (ends_connection && last_positions_.size() < logged_positions_max)
        last_positions_.push_back(ended.place());
}

boost::asio::awaitable<void> websocket_session::take_message() {
    std::string ref_json;
    std::optional<problem> fault;
    std::optional<bool> is_publish;
    try {
        const websocket_message message{connection_->message()};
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
    if (is_publish.value_or(connection_->message().find("\"Publish\"") != std::string::npos))
        shard_.counters.publishes_rejected.add();
    // Some clients send a text ping every few seconds, which would crowd out the other lines.
    if (fault->detail() != no_ping_needed)
        shard_.client_log.refused_message(who_.address, fault->log_reason());
    send(fault->to_message(ref_json));
}

// The message's views point into connection_->message(), which stands until the next read().
boost::asio::awaitable<void> websocket_session::dispatch(const websocket_message& message) {
    const std::string& type = message.type();
    if (!rights_.is_known() && type != "Authenticate") {
        if (type == "Publish") shard_.counters.publishes_rejected.add();
        shard_.client_log.refused_message(who_.address, "a token is required");
        connection_->start_close(token_wanted, "a token is required");
        co_return;
    }
    if (message.is_ping()) throw problem(kind::invalid_request, no_ping_needed);
    if (type == "Publish" && connection_->memory().budget() != nullptr) {
        const auto demand = publish_demand(connection_->message().size() + publish_overhead_bytes);
        bool has_memory = connection_->memory().try_hold(demand);
        if (!has_memory) has_memory = co_await connection_->hold_memory(demand);
        if (!has_memory) co_return;
    }
    // A client can always replace its token or end a subscription. A publish waits in its pipeline.
    if (must_wait_for_revocations(rights_) &&
        (type == "SubscriptionRequest" || type == "SaveOffset"))
        co_await wait_for_revocations(shard_, rights_);
    if (type == "SubscriptionRequest") {
        subscribe_request asked = message.to_subscribe_request(*names_);
        asked.received_at = connection_->received_at();
        asked.accepts_batches = message.accepts_batches();
        std::string ref_json{message.ref_json()};
        co_await subscribe(std::move(asked), std::move(ref_json));
    } else if (type == "Publish") {
        co_await begin_publish(message);
    } else if (type == "Unsubscribe") {
        unsubscribe(message);
    } else if (type == "SaveOffset") {
        co_await save_offset(message);
    } else if (type == "Authenticate") {
        co_await authenticate(message);
    } else {
        throw problem_with_input(kind::invalid_request, "unknown @type ", quote_input(type));
    }
}

/// The first token, or the next one before its time is over. An open gateway ignores tokens.
boost::asio::awaitable<void> websocket_session::authenticate(const websocket_message& message) {
    message.check_members();
    const std::string token = message.text("token");
    if (!shard_.shared.authenticator.is_open()) {
        auth::rejection rejected;
        auth::grant_ptr allowed = shard_.shared.authenticator.identify(token, &rejected);
        if (!allowed && rejected.fetch.source) {
            co_await wait_for_keys(shard_, rejected.fetch);
            allowed = shard_.shared.authenticator.identify(token, &rejected);
        }
        if (!allowed) {
            shard_.client_log.refused_message(who_.address, "token rejected: " + rejected.reason);
            const auto code = rejected.is_temporary ? try_again_later : token_wanted;
            connection_->start_close(code, rejected.detail);
            co_return;
        }
        who_.token = allowed;
        rights_ = access(std::move(allowed));
        update_message_limit();
        end_uncovered();
        const auto granted = who_.token->patterns(&auth::permissions::subscribe);
        for (const subscription_set::entry* const entry : subscriptions_.entries())
            entry->read.source().set_grant(granted);
    }
    const wire_format how = format();
    std::vector<subscribe_request> asked = std::exchange(asked_, {});
    websocket_start start = co_await open_subscriptions(shard_, rights_, std::move(asked), how);
    if (!message.ref_json().empty()) send(authenticated_answer(message.ref_json()));
    begin(std::move(start));
}

/// The Error carries the subscription's own ref, by which a client knows which one is over.
void websocket_session::end_uncovered() {
    subscriptions_.remove_if(ending::expired, [this](const subscription_set::entry& entry) {
        const subscription& source = entry.read.source();
        if (rights_.may(auth::right::subscribe, source.is_pattern() ? "" : source.name()))
            return false;
        const problem ended(
            kind::forbidden,
            "the new token lacks the `subscribe` permission for " + quote_input(source.name())
        );
        send(ended.to_message(entry.ref_json));
        return true;
    });
}

void websocket_session::end_subscription(const subscribe_request& named, ending why) {
    subscriptions_.remove_if(why, [&named](const subscription_set::entry& entry) {
        const subscription& source = entry.read.source();
        return source.is_pattern() == named.pattern.has_value() && source.name() == named.name();
    });
    for (pending_search& search : searches_)
        search.is_cancelled |=
            search.is_pattern == named.pattern.has_value() && search.name == named.name();
}

boost::asio::awaitable<void>
websocket_session::subscribe(subscribe_request asked, std::string ref_json) {
    require_read_permission(rights_, asked); // A refused request must not end the earlier one.
    end_subscription(asked, ending::replaced);
    const std::size_t limit_count = shard_.settings.subscriptions_per_connection_max;
    const auto cancelled =
        static_cast<std::size_t>(std::ranges::count_if(searches_, &pending_search::is_cancelled));
    if (subscriptions_.entries().size() + searches_.size() - cancelled >= limit_count ||
        cancelled > cancelled_searches_max)
        throw shard_.shared.limits.refuse(limit::subscriptions, shard_.counters);
    const wire_format how = format();
    asked.allows_missing_snapshot = !ref_json.empty();
    subscription_start start = co_await open_subscription(shard_, rights_, std::move(asked), how);
    start_subscription(std::move(start), ref_json, false);
}

void websocket_session::start_subscription(
    subscription_start start, const std::string& ref_json, bool is_in_url
) {
    const auto* const searching = std::get_if<subscribe_request>(&start);
    if (searching == nullptr) return follow(std::get<opened_read>(std::move(start)), ref_json);
    searches_.push_front({searching->name(), searching->pattern.has_value(), is_in_url});
    searching->full_search->has_client_left = [&entry = searches_.front()] {
        return entry.is_cancelled;
    };
    jobs_.spawn("websocket search", finish_search(std::move(start), ref_json, searches_.begin()));
}

boost::asio::awaitable<void> websocket_session::finish_search(
    subscription_start start, std::string ref_json, std::list<pending_search>::iterator entry
) {
    std::optional<problem> fault;
    const wire_format how = format();
    try {
        while (std::holds_alternative<subscribe_request>(start) && !entry->is_cancelled) {
            subscribe_request request = std::get<subscribe_request>(std::move(start));
            start = co_await open_subscription(shard_, rights_, std::move(request), how);
        }
        // The client may have sent another token meanwhile.
        if (!entry->is_cancelled)
            require_read_permission(rights_, std::get<opened_read>(start).request);
    } catch (const problem& refused) {
        fault = refused;
    } catch (const store::error& refused) {
        fault.emplace(refused);
    }
    const bool is_cancelled = entry->is_cancelled || rights_.why_ended();
    const bool is_in_url = entry->is_in_url;
    searches_.erase(entry);
    if (is_cancelled) co_return;
    if (!fault) co_return follow(std::get<opened_read>(std::move(start)), ref_json);
    reject(*fault, ref_json);
    // Such a client subscribes again only by reconnecting.
    if (is_in_url && fault->which() == kind::store_unavailable) close_after_store_failure();
}

wire_format websocket_session::format() const noexcept {
    return websocket_format(is_jsonld_, connection_->has_compression());
}

void websocket_session::follow(opened_read opened, const std::string& ref_json) {
    if (const auto gap = opened.gap()) return send(signal_json(*gap, false, ref_json));
    const std::string& name = opened.request.name();
    // StreamLD's binding has no confirmation, so a client without a ref gets it only as a warning.
    const bool is_table = opened.request.latest_through.has_value();
    const bool is_confirmed = !ref_json.empty() || opened.notice().has(omission::rows_lost) ||
                              (is_table && opened.notice().has(omission::stale));
    if (is_confirmed && opened.request.pattern)
        send(pattern_subscribed_answer(
            name, opened.pattern.from, opened.notice(), rights_.fingerprint_for(name), ref_json
        ));
    else if (is_confirmed)
        send(subscribed_answer(name, opened.stream, ref_json));
    auto output = std::make_unique<websocket_sink>(
        *connection_,
        ref_json,
        is_jsonld_,
        opened.request.accepts_batches ? shard_.batches : nullptr
    );
    if (opened.notice().has(omission::stale))
        output->signal(opened.signal_at_start(signal_kind::stale));
    subscriptions_.add(std::move(opened), std::move(output), ref_json);
}

void websocket_session::unsubscribe(const websocket_message& message) {
    const subscribe_request named = message.to_subscribe_request(*names_);
    end_subscription(named, ending::client_left);
    if (message.ref_json().empty()) return;
    if (named.pattern)
        send(pattern_unsubscribed_answer(named.pattern->names.text, message.ref_json()));
    else
        send(unsubscribed_answer(named.stream, message.ref_json()));
}

boost::asio::awaitable<void> websocket_session::save_offset(const websocket_message& message) {
    refuse_on_replica(shard_);
    message.check_members();
    if (auto named = message.to_pattern_consumer()) {
        const auto deadline = std::chrono::steady_clock::now() + shard_.settings.store_timeout;
        rights_.require(auth::right::subscribe, named->pattern);
        rights_.require_consumer(named->pattern, named->consumer);
        const auto stored = co_await save_position(shard_, *named, deadline);
        named->position = stored.position;
        if (!message.ref_json().empty())
            send(position_saved_answer(*named, stored.has_advanced, message.ref_json()));
        co_return;
    }
    const std::string stream = message.stream(*names_);
    rights_.require(auth::right::subscribe, stream);
    const std::string consumer = message.text("consumer");
    rights_.require_consumer(stream, consumer);
    const offset_to_save wanted = message.to_offset();
    const offset_outcome outcome = co_await api::save_offset(shard_, stream, consumer, wanted);
    const std::string_view ref_json = message.ref_json();
    if (const auto* gap = std::get_if<read_signal>(&outcome))
        send(signal_json(*gap, false, ref_json));
    else if (!ref_json.empty())
        send(offset_saved_answer(stream, consumer, std::get<store::save_outcome>(outcome), ref_json)
        );
}

boost::asio::awaitable<void> websocket_session::begin_publish(const websocket_message& message) {
    store::append_request request =
        message.to_append_request(*names_, shard_.settings.payload_bytes_max);
    const bool is_leased = message.is_until_disconnect();
    std::string ref_json{message.ref_json()};
    if (!publish_order_) publish_order_ = std::make_unique<publish_order>();
    request.pipeline = publish_order_->begin(request.stream, message.is_pipelined());
    try {
        if (must_wait_for_revocations(rights_)) co_await wait_for_revocations(shard_, rights_);
        meter_publish(shard_, rights_, client_);
        while (publishes_under_way_ >= shard_.settings.publishes_per_connection_max ||
               (is_leased && !tie_to_connection(request))) {
            publish_done_ = std::make_unique<wakeup>(shard_.turn);
            co_await publish_done_->wait();
            if (must_wait_for_revocations(rights_)) co_await wait_for_revocations(shard_, rights_);
        }
    } catch (const problem& refused) {
        publish_order_->fail(request.stream, request.pipeline, refused.which());
        throw;
    }
    ++publishes_under_way_;
    jobs_.spawn(
        "websocket publish",
        publish(std::move(request), std::move(ref_json), std::move(connection_->memory()))
    );
}

/// Returns false if the unfinished publishes decide whether there is room for another key.
bool websocket_session::tie_to_connection(store::append_request& request) {
    if (!lease_) {
        lease_ = std::make_unique<retention::lease>(shard_.shared.leases);
        connection_->detect_silence_within(shard_.shared.leases.key_ttl());
    }
    if (lease_->attach(request, publishes_under_way_)) return true;
    if (publishes_under_way_ > 0) return false;
    throw problem(
        kind::invalid_parameter,
        "a connection can hold at most " + std::to_string(retention::lease::keys_max) +
            " keys with `untilDisconnect`; publish a tombstone for one of them, or use `ttl`"
    );
}

boost::asio::awaitable<void> websocket_session::publish(
    store::append_request request, std::string ref_json, memory_charge memory
) {
    const std::string stream = request.stream;
    const store::pipeline_place place = request.pipeline;
    const bool closes = request.closes;
    const bool is_leased = request.lease_owner != 0;
    std::optional<std::string> key;
    if (lease_ && !request.events.empty()) key = request.events.front().key;
    std::optional<problem> fault;
    write_admission admission(shard_, rights_);
    try {
        auto publishing = admission.publish(std::move(request));
        const auto stored = co_await std::move(publishing);
        if (key && is_leased) {
            lease_->hold(stream, *key);
            // The keeper may have seen the event before the key was held.
            shard_.shared.retention_rules.note_change(stream);
        }
        if (key && !is_leased && !stored.replayed) lease_->forget(stream, *key);
        if (!ref_json.empty()) send(published_answer(stream, stored, closes, ref_json));
    } catch (const problem& refused) {
        fault = refused;
    } catch (const store::error& refused) {
        fault.emplace(refused);
    }
    if (fault) {
        shard_.counters.publishes_rejected.add();
        shard_.client_log.refused_message(who_.address, fault->log_reason(), stream);
        send(fault->to_message(ref_json));
        publish_order_->fail(stream, place, fault->which());
    } else {
        publish_order_->finish(stream);
    }
    memory.release();
    --publishes_under_way_;
    if (publish_done_) publish_done_->notify();
}

/// Closes if no token came in time, or if the one that came is over.
void websocket_session::look_at_rights(watchdog::clock::time_point now) {
    if (!rights_.is_known()) {
        if (now >= who_.since + token_patience)
            connection_->start_close(token_wanted, "a token is required");
        return;
    }
    const std::optional<ending> why = rights_.why_ended();
    if (!why) return;
    subscriptions_.stop_all(*why);
    if (why == ending::reconfigured)
        return connection_->start_close(grants_changed, "the gateway's grants have changed");
    const bool is_expired = why == ending::expired;
    connection_->start_close(
        token_expired,
        is_expired ? auth::token_rejection(rights_.allowed().get())
                   : "the ticket is in use by another connection"
    );
}

void websocket_session::beat(watchdog::clock::time_point now) {
    heartbeat_at_ = now + shard_.settings.heartbeat;
    subscriptions_.report_positions();
    if (tells_heartbeats_ && rights_.is_known() && connection_->out().is_ready())
        send(heartbeat_message);
}

void websocket_session::look(watchdog::clock::time_point now) {
    look_at_rights(now);
    if (lease_ && lease_->has_lapsed())
        connection_->start_close(try_again_later, "the connection's keys may have expired");
    if (now >= heartbeat_at_) beat(now);
    if (!shard_.shared.is_draining.load(std::memory_order_relaxed)) return;
    if (!close_at_) close_at_ = now + drain_delay(shard_, shard_.settings.drain * 8 / 10);
    if (now >= *close_at_)
        connection_->start_close(service_restart, "the gateway is shutting down");
}

void websocket_session::send(std::string json) {
    if (is_jsonld_) json = with_context(std::move(json));
    connection_->send_reply(json);
}

} // namespace streamld::api
