#include "store/postgres/watch/listener.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds connect_timeout{5};
constexpr std::chrono::seconds ping_timeout{2};
constexpr std::chrono::seconds ping_interval{10};
constexpr std::chrono::seconds peer_timeout{15}; // Every listener pings within this time.
constexpr milliseconds retry_pause_min{20};
constexpr milliseconds retry_pause_max{500};
constexpr std::chrono::hours stalled_login_timeout{1}; // Its connection may have been lost.

dsn listen_address(const dsn& store, const std::string& url) {
    return (url.empty() ? store : dsn::parse(url)).with("application_name", "streamld listen");
}

} // namespace

listener::listener(const watch_services& engine, const dsn& store, watcher& changes, poller& polls)
    : engine_(engine), address_(listen_address(store, engine.options.postgres.listen_url)),
      changes_(changes), polls_(polls) {}

void listener::start() {
    engine_.loop.spawn(run());
    polls_.relay().start();
}

void listener::close() noexcept {
    is_closing_ = true;
    closing_.notify();
    if (db_) db_->abort();
}

/// Reconnects after each failure.
awaitable<void> listener::run() {
    milliseconds pause{0};
    while (!is_closing_) {
        const auto began = clock::now();
        try {
            co_await listen();
        } catch (const error& failure) {
            const auto message = "cannot listen for notifications: " + classify(failure).for_log();
            if (!is_closing_) engine_.incidents.job_failed({work_kind::listen}, failure, message);
        }
        db_.reset();
        const bool was_connected = is_connected_.exchange(false);
        is_receiving_.store(false);
        engine_.peers.notify_until(deadline_t::max());
        if (is_closing_) co_return;
        reconnects_.fetch_add(1);
        if (was_connected) engine_.restores.note_outage();
        polls_.request_poll(); // Notifications may have been lost.
        const bool was_stable = was_connected && clock::now() - began > retry_pause_max;
        pause =
            was_stable ? milliseconds{0} : std::clamp(pause * 2, retry_pause_min, retry_pause_max);
        if (pause.count() > 0) co_await closing_.wait(clock::now() + pause);
    }
}

/// Uses one connection until it fails or the engine closes.
awaitable<void> listener::listen() {
    // Each further attempt would leave another session on the server.
    const auto give_up_at = clock::now() + stalled_login_timeout;
    while (stalled_.count() > 0 && clock::now() < give_up_at && !is_closing_)
        co_await closing_.wait(clock::now() + retry_pause_max);
    stalled_.clear();
    if (is_closing_) co_return;
    const auto until = clock::now() + connect_timeout;
    db_ = co_await connection::open(engine_.loop.executor(), address_, until, &stalled_);
    co_await ask(*db_, query("LISTEN streamld"), until);
    is_connected_.store(true);
    engine_.observer.look_at_all(); // Earlier commits have caused no notification here.
    while (!is_closing_) {
        const auto sent_at = clock::now();
        awaited_nonce_ = nonce_prefix_ + std::to_string(++pings_);
        engine_.loop.spawn(send_ping(awaited_nonce_));
        co_await receive_until(sent_at + ping_timeout);
        if (!awaited_nonce_.empty() && !is_closing_) report_missing_ping();
        co_await receive_until(sent_at + ping_interval);
    }
}

awaitable<void> listener::receive_until(deadline_t until) {
    while (!is_closing_ && clock::now() < until) {
        const auto payload = co_await db_->next_notification(until);
        if (!payload) continue;
        hint received = read_hint(*payload);
        if (received.nonce.empty()) {
            if (received.is_look) polls_.request_poll();
            polls_.relay().count_notification();
            changes_.report_heads(std::move(received.streams));
        } else if (received.nonce == awaited_nonce_) {
            awaited_nonce_.clear();
            has_received_ping_ = true;
            if (!is_receiving_.exchange(true))
                engine_.peers.notify_until(clock::now() + peer_timeout);
            engine_.incidents.job_succeeded(
                {work_kind::listen}, "notifications are arriving again"
            );
        } else if (is_receiving_ && !received.nonce.starts_with(nonce_prefix_)) {
            engine_.peers.notify_until(clock::now() + peer_timeout);
        }
    }
}

/// Retries, because a gateway that was alone sends no notifications until it receives a ping.
awaitable<void> listener::send_ping(std::string nonce) {
    while (!is_closing_ && is_connected_ && nonce == awaited_nonce_) {
        try {
            const auto until = clock::now() + ping_timeout;
            const lease db = co_await engine_.connections.acquire(workload::watch, until);
            co_await ask(*db, notify_query("? " + nonce), until);
            co_return;
        } catch (const error&) {
            // listen() reports that the ping is missing.
        }
        if (!is_closing_) co_await closing_.wait(clock::now() + retry_pause_max);
    }
}

void listener::report_missing_ping() {
    // If earlier pings have arrived, the connection may have been lost silently.
    if (is_receiving_.exchange(false)) throw classified_error(failure_cause::notifications_lost);
    const bool may_be_pooled = !has_received_ping_ && engine_.options.postgres.listen_url.empty();
    engine_.incidents.job_failed(
        {work_kind::listen},
        classified_error(
            may_be_pooled ? failure_cause::pooled_listener : failure_cause::notifications_lost
        ),
        "notifications are not arriving (if you use a pooler in transaction mode, point "
        "--postgres-listen-url directly at the server); polling every " +
            std::to_string(engine_.options.poll_interval.count()) + " ms instead"
    );
}

} // namespace streamld::store::postgres
