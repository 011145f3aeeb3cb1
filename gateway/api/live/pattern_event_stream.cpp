// The streams of a pattern as server-sent events (docs/reference/patterns.md).

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/live/event_stream_start.hpp"
#include "api/live/live_responses.hpp"
#include "api/live/pattern_start.hpp"
#include "api/read/gap_answer.hpp"
#include "api/services/live_readers.hpp"
#include "delivery/pattern_sinks.hpp"

#include <memory>
#include <utility>

namespace streamld::api {

namespace {

/// One response from its first block to its end. Lives in the shard's nursery.
class pattern_session final : public resident {
public:
    /// Takes the request's connection and rights.
    pattern_session(
        exchange& request,
        const subscribe_request& asked,
        pattern_opening found,
        const sse_options& options
    )
        : clients_(request.shard.client_log), who_(live_client_of(request, transport::sse)),
          connection_(std::move(request.http)), options_(options),
          silence_max_(longest_silence(options, request.shard.watchdog)),
          to_(connection_->out(), found.feed->key, options),
          from_(request.shard.hub, std::move(found), to_, pattern_options_of(asked, who_)),
          listed_(request.shard.readers, who_, from_), rights_(std::move(request.rights)),
          watch_(request.shard.watchdog, [this](watchdog::clock::time_point now) { look(now); }) {}

    void begin(const net::response& head) {
        connection_->begin_stream(head, false);
        if (options_.has_disconnect_event)
            connection_->on_stall([this] { from_.stop(ending::stuck); });
        connection_->out().push_copy(retry_line(1500, 2500));
        if (!from_.is_caught_up()) to_.moved(from_.position()); // Else it says so at once.
    }

    boost::asio::awaitable<bool> work() override {
        const std::optional<ending> ended = co_await from_.advance();
        if (!ended) co_return true;
        has_ended_ = true;
        clients_.ended(who_, *ended, {place_of(from_)});
        if (is_cancelled_)
            connection_->abort();
        else
            co_await end_event_stream(*connection_, *ended, options_);
        co_return false;
    }

    [[nodiscard]] wakeup& wake() noexcept override { return from_.wake(); }

    void cancel() noexcept override {
        is_cancelled_ = true;
        from_.stop(ending::shutdown);
    }

private:
    void look(watchdog::clock::time_point now) {
        if (const auto why = rights_.why_disconnect()) return from_.stop(*why);
        net::stream_writer& out = connection_->out();
        if (has_ended_ || !out.is_ready() || now - out.last_push() < silence_max_) return;
        out.push_copy(options_.has_heartbeat_event ? heartbeat_event(options_.is_jsonld) : ":\n");
        from_.ask_for_position();
    }

    client_log& clients_;
    live_client who_;
    std::unique_ptr<net::http_stream> connection_;
    sse_options options_;
    std::chrono::milliseconds silence_max_;
    pattern_sse_sink to_;
    pattern_subscription from_;
    live_readers::entry listed_;
    access rights_;
    bool is_cancelled_ = false;
    bool has_ended_ = false;
    watchdog::member watch_;
};

} // namespace

answer_t answer_pattern_event_stream(exchange& request) {
    event_stream_start start = read_event_stream_form(request.query);
    subscribe_request& asked =
        start.requests.emplace_back(read_pattern_subscription(request.query));
    if (const std::string id = last_event_id(request); !id.empty())
        asked.pattern->after = read_position("Last-Event-ID", id);
    const wire_format format = start.format(true);
    pattern_opening found = co_await open_pattern(request.shard, asked, format);

    net::response head = event_stream_head();
    add_addresses(request, head);
    if (found.verdict != store::verdict::resolvable) {
        if (!start.tells_gap_as_event || request.is_head)
            co_return gap_answer(*asked.pattern, found.verdict, false);
        head.problem = "gap";
        head.body =
            "event: gap\ndata: " +
            pattern_gap_json(asked.pattern->names.text, found.verdict, {}, start.is_jsonld) +
            "\n\n";
        co_return head;
    }
    if (request.is_head) co_return head;

    request.rights.take_seat();
    request.add_common_headers(head);
    sse_options options = start.options(true);
    options.heartbeat = request.shard.settings.heartbeat;
    auto session = std::make_unique<pattern_session>(request, asked, std::move(found), options);
    session->begin(head);
    request.shard.sessions.keep("event stream of a pattern", std::move(session));
    co_return std::nullopt;
}

} // namespace streamld::api
