#include "api/read/event_stream_session.hpp"

#include "base/job_log.hpp"

#include <boost/asio/this_coro.hpp>

#include <exception>
#include <utility>

namespace streamld::api {

/// One stream of the response.
class event_stream_session::reader final : public resident {
public:
    reader(
        event_stream_session& session,
        std::size_t index,
        opening found,
        subscription_options options,
        const std::string& consumer
    )
        : session_(session), to_(session.response_, index),
          from_(session.hub_, std::move(found), to_, std::move(options)),
          listed_(session.all_readers_, session.who_, from_, consumer) {}

    ~reader() override { std::erase(session_.readers_, this); }

    reader(const reader&) = delete;
    reader& operator=(const reader&) = delete;

    boost::asio::awaitable<bool> work() override {
        std::optional<ending> ended;
        std::exception_ptr fault;
        try {
            ended = co_await from_.advance();
        } catch (...) {
            fault = std::current_exception();
        }
        if (fault) {
            session_.end(ending::store_failed);
            std::rethrow_exception(fault);
        }
        if (ended) session_.end_reader(*ended);
        co_return !ended;
    }

    [[nodiscard]] wakeup& wake() noexcept override { return from_.wake(); }

    void cancel() noexcept override { stop(ending::shutdown); }

    void stop(ending why) noexcept { from_.stop(why); }

private:
    event_stream_session& session_;
    sse_sink to_;
    subscription from_;
    live_readers::entry listed_;
};

event_stream_session::event_stream_session(
    shard_services& shard,
    std::unique_ptr<net::http_stream> connection,
    const sse_options& options,
    access rights,
    live_client who
)
    : hub_(shard.hub), clients_(shard.client_log), all_readers_(shard.readers),
      who_(std::move(who)), connection_(std::move(connection)),
      response_(*connection_, shard.watchdog, options),
      streams_(shard.turn, log::failed_jobs_of("api")), reader_ended_(shard.turn) {
    if (options.has_disconnect_event) connection_->on_stall([this] { end(ending::stuck); });
    if (shard.shared.authenticator.is_open()) return;
    watch_ = std::make_unique<access_watch>(
        shard.watchdog, std::move(rights), [this](ending why) { end(why); }, &access::why_disconnect
    );
}

void event_stream_session::begin(
    const net::response& head,
    const std::vector<subscribe_request>& asked,
    std::vector<opening> found
) {
    for (std::size_t i = 0; i < found.size(); ++i)
        response_.add(
            asked[i].stream, found[i].bounds, found[i].after, found[i].latest_through.value_or(0)
        );
    open_streams_ = found.size();
    response_.begin(head);
    for (std::size_t i = 0; i < found.size(); ++i) {
        subscription_options options;
        options.key = asked[i].key;
        options.epoch = asked[i].epoch;
        options.by = transport::sse;
        auto one = std::make_unique<reader>(
            *this, i, std::move(found[i]), std::move(options), asked[i].start.consumer
        );
        readers_.push_back(one.get());
        streams_.keep("sse stream", std::move(one));
    }
    // Only now: a client that has its answer is listed and counted, whichever shard it asks next.
    response_.out().flush();
}

void event_stream_session::end(ending why) noexcept {
    if (!ended_) ended_ = why;
    reader_ended_.notify();
}

void event_stream_session::end_reader(ending why) noexcept {
    const bool has_stream_ended = why == ending::finished;
    if (!has_stream_ended || --open_streams_ == 0) end(why);
}

void event_stream_session::cancel() noexcept {
    is_cancelled_ = true;
    end(ending::shutdown);
}

boost::asio::awaitable<bool> event_stream_session::work() {
    if (!ended_) co_return true;
    for (reader* const one : readers_)
        one->stop(*ended_);
    // The readers refer to this session: a cancelled one waits for them, too.
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    const bool was_cancelled = co_await streams_.join_though_cancelled();
    clients_.ended(who_, *ended_, response_.places());
    if (is_cancelled_ || was_cancelled) {
        connection_->abort();
        co_return false;
    }
    co_await boost::asio::this_coro::throw_if_cancelled(true);
    co_await end_event_stream(*connection_, *ended_, response_.options());
    co_return false;
}

} // namespace streamld::api
