#include "api/read/event_stream_session.hpp"

#include "api/exchange/client.hpp"
#include "base/job_log.hpp"
#include "base/json_string.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>

namespace streamld::api {

namespace {

std::string control_event(signal_kind kind, bool is_jsonld, std::string_view reason = {}) {
    std::string json;
    json_object data = begin_signal(json, {kind}, is_jsonld);
    if (!reason.empty()) data.text("reason", reason);
    data.close();
    return sse_signal(kind, {}, json);
}

/// Empty if the client has left, or if another event has explained the end.
std::string_view disconnect_reason(ending why) noexcept {
    switch (why) {
    case ending::expired:
        return "token-expired";
    case ending::replaced:
        return "ticket-reused";
    case ending::reconfigured:
        return "grants-changed";
    case ending::stuck:
        return "too-slow";
    case ending::shutdown:
        return "shutdown";
    case ending::store_failed:
        return "store-unavailable";
    default:
        return {};
    }
}

/// The watchdog's ticks are coarse, so the heartbeat is sent at the last tick that is still in
/// time.
std::chrono::milliseconds longest_silence(const shard_services& shard) noexcept {
    const auto interval = shard.settings.heartbeat;
    return std::max(interval - shard.watchdog.period(), interval / 2);
}

} // namespace

event_stream_session::event_stream_session(exchange& request, const sse_options& options)
    : shard_(request.shard), client_(live_client_of(request, transport::sse)),
      rights_(std::move(request.rights)), http_(std::move(request.http)),
      serve_next_requests_(request.serve_next_requests), options_(options),
      silence_max_(longest_silence(request.shard)),
      tasks_(request.shard.turn, log::failed_jobs_of("api")),
      subscriptions_(
          request.shard,
          client_,
          tasks_,
          [this](const auto& ended, ending why) { read_ended(ended, why); }
      ),
      wakeup_(request.shard.turn),
      timer_(request.shard.watchdog, [this](watchdog::clock::time_point now) { tick(now); }) {
    if (options.has_disconnect_event) http_->on_stall([this] { end(ending::stuck); });
}

event_stream_session&
event_stream_session::start(exchange& request, net::response head, const sse_options& options) {
    request.add_common_headers(head);
    std::unique_ptr<event_stream_session> owned(new event_stream_session(request, options));
    event_stream_session& session = *owned;
    if (!options.is_durable_stream) session.http_->reset_if_incomplete();
    session.http_->begin_stream(std::move(head), false);
    if (!options.is_durable_stream) session.out().push_copy(retry_line(1500, 2500));
    request.shard.sessions.keep("event stream", std::move(owned));
    return session;
}

void event_stream_session::subscribe(opened_read opened, std::unique_ptr<sink> output) {
    ++open_reads_;
    subscriptions_.add(std::move(opened), std::move(output));
}

void event_stream_session::tick(watchdog::clock::time_point now) {
    if (const auto why = rights_.why_ended()) end(*why);
    if (floor<std::chrono::milliseconds>(now - client_.since) >= duration_max_)
        end(ending::finished);
    if (ended_ || !out().is_ready() || now - out().last_push() < silence_max_) return;
    // The position in named streams replaces the comment, and that in a pattern follows it.
    const auto silent_since = out().last_push();
    if (options_.is_filtered) subscriptions_.report_positions();
    if (options_.has_heartbeat_event)
        out().push_copy(control_event(signal_kind::heartbeat, options_.format.is_jsonld()));
    else if (out().last_push() == silent_since)
        out().push(net::piece{nullptr, ":\n"});
    if (!options_.is_filtered) subscriptions_.report_positions();
}

void event_stream_session::read_ended(const subscription_set::entry& ended, ending why) {
    last_positions_.resize(std::max(last_positions_.size(), ended.number + 1));
    last_positions_[ended.number] = ended.read.source().place();
    has_abandoned_stream_ |= ended.read.source().is_abandoned();
    if (why != ending::finished) end(why);
    // work() decides whether this was the last read, because the handler may still be adding reads.
    --open_reads_;
    wakeup_.notify();
}

void event_stream_session::end(ending why) noexcept {
    if (!ended_) ended_ = why;
    wakeup_.notify();
}

void event_stream_session::end_after_gap_event() noexcept {
    has_sent_gap_event_ = true;
    end(ending::gap);
}

void event_stream_session::cancel() noexcept {
    is_cancelled_ = true;
    end(ending::shutdown);
}

boost::asio::awaitable<bool> event_stream_session::work() {
    if (open_reads_ == 0 && !last_positions_.empty()) end(ending::finished);
    if (!ended_) co_return true;
    subscriptions_.stop_all(*ended_);
    // The reads refer to this session, so it waits for them even if it is cancelled.
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    const bool was_cancelled = co_await tasks_.join_though_cancelled();
    shard_.client_log.ended(client_, *ended_, last_positions_);
    if (is_cancelled_ || was_cancelled) {
        http_->abort();
        co_return false;
    }
    co_await boost::asio::this_coro::throw_if_cancelled(true);
    // During a shutdown, the client must reconnect to another gateway.
    if (shard_.shared.is_leaving) http_->close_after_response();
    co_await finish_response(*ended_);
    if (!http_->is_streaming())
        shard_.sessions.spawn("session", serve_next_requests_(std::move(http_), shard_));
    co_return false;
}

bool event_stream_session::ends_normally(ending why) const noexcept {
    if (options_.is_durable_stream) return true;
    if (why == ending::finished) return options_.has_named_events() || !has_abandoned_stream_;
    if (why == ending::gap) return options_.has_named_events() || has_sent_gap_event_;
    return options_.has_disconnect_event && !disconnect_reason(why).empty();
}

boost::asio::awaitable<void> event_stream_session::finish_response(ending why) {
    const bool is_temporary = why == ending::shutdown || why == ending::store_failed;
    // An SDK that reads format=raw would take a block without data for a message.
    if (is_temporary && !options_.is_durable_stream && !options_.format.is_raw())
        out().push_copy(retry_line(1000, 10'000) + "\n");
    const std::string_view reason = disconnect_reason(why);
    if (options_.has_disconnect_event && !reason.empty())
        out().push_copy(control_event(signal_kind::disconnect, options_.format.is_jsonld(), reason)
        );
    if (ends_normally(why)) co_return co_await http_->end_stream();
    if (why == ending::shutdown && !out().is_closed()) {
        // Most clients also obey `retry:`, so this may take less of the drain than WebSockets do.
        const auto delay = drain_delay(shard_, shard_.settings.drain / 10);
        boost::asio::steady_timer timer(shard_.turn.loop(), delay);
        co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    }
    if (out().is_closed())
        http_->abort();
    else
        co_await http_->drain_and_abort();
}

} // namespace streamld::api
