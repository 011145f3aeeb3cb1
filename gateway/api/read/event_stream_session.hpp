#pragma once
// Runs every SSE response: its heartbeats, token expiry, log line and last events. The handler only
// supplies the reads and their sinks. The response ends when all of its streams have closed, or
// when one read ends for another reason. It is aborted unless it is complete or its last event
// explains its end, because many clients take a normal end for the end of the stream. The shard's
// nursery owns the session. Single thread.

#include "api/exchange/exchange.hpp"
#include "api/read/subscription_set.hpp"
#include "delivery/sse_response.hpp"

namespace streamld::api {

class event_stream_session final : public resident {
public:
    /// Takes over the request's HTTP stream and rights, and queues the headers. The handler must
    /// call subscribe() before it suspends or returns. The reference is valid only until then.
    static event_stream_session&
    start(exchange& request, net::response head, const sse_options& options);

    [[nodiscard]] net::stream_writer& out() noexcept { return http_->out(); }

    void subscribe(opened_read opened, std::unique_ptr<sink> output);

    void end_after(std::chrono::milliseconds duration) noexcept { duration_max_ = duration; }

    /// For a sink that has sent a final `gap` event, whatever the options are.
    void end_after_gap_event() noexcept;

private:
    event_stream_session(exchange& request, const sse_options& options);

    boost::asio::awaitable<bool> work() override;

    [[nodiscard]] wakeup& wake() noexcept override { return wakeup_; }

    void cancel() noexcept override;
    void tick(watchdog::clock::time_point now);
    void read_ended(const subscription_set::entry& ended, ending why);
    void end(ending why) noexcept;
    [[nodiscard]] bool ends_normally(ending why) const noexcept;
    boost::asio::awaitable<void> finish_response(ending why);

    shard_services& shard_;
    live_client client_;
    access rights_;
    // Null after the connection has returned to the request loop, so tick() must test `ended_`.
    std::unique_ptr<net::http_stream> http_;
    connection_loop serve_next_requests_;
    sse_options options_;
    std::chrono::milliseconds silence_max_;
    std::chrono::milliseconds duration_max_ = std::chrono::milliseconds::max();
    nursery tasks_;
    subscription_set subscriptions_;
    std::size_t open_reads_ = 0;
    std::vector<reader_place> last_positions_; // For the log, in the order of subscribe().
    std::optional<ending> ended_;
    bool is_cancelled_ = false;
    bool has_abandoned_stream_ = false;
    bool has_sent_gap_event_ = false;
    wakeup wakeup_;
    watchdog::member timer_;
};

} // namespace streamld::api
