// live=sse. The protocol has no word for a gap: the response ends, and the reader, which returns
// with its last offset, is told by the status.

#include "api/durable/event_text.hpp"
#include "api/durable/reading.hpp"
#include "api/exchange/client.hpp"
#include "api/services/live_readers.hpp"
#include "base/ascii.hpp"
#include "hub/stream_subscription.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace streamld::api::durable {

namespace {

subscription_options by_event_stream() {
    subscription_options options;
    options.by = transport::sse;
    return options;
}

/// The protocol's conformance suite requires the bare type for streams that name no charset.
std::string_view event_stream_type(const content_type& of_stream) {
    const auto type = parse_media_type(of_stream.text);
    const auto* charset = type ? type->find("charset") : nullptr;
    const bool is_utf8 = charset != nullptr && equals_ignoring_case(*charset, "utf-8");
    return is_utf8 ? "text/event-stream; charset=utf-8" : "text/event-stream";
}

/// One response from its head to its end. Lives in the shard's nursery.
class following_reader final : public resident, private sink {
public:
    following_reader(exchange& request, const read_start& start, opening found)
        : shard_(request.shard), who_(live_client_of(request, transport::sse)),
          rights_(std::move(request.rights)), connection_(std::move(request.http)),
          out_(connection_->out()), text_(start), head_at_start_(start.state.bounds.head),
          stay_max_(start.stay_max()),
          reader_(shard_.hub, std::move(found), *this, by_event_stream()),
          listed_(shard_.readers, who_, reader_, {}),
          clock_(shard_.watchdog, [this](watchdog::clock::time_point now) { look(now); }) {}

    void begin(const net::response& head) { connection_->begin_stream(head, false); }

    boost::asio::awaitable<bool> work() override {
        const auto why = co_await reader_.advance();
        if (!why) co_return true;
        is_over_ = true;
        shard_.client_log.ended(who_, *why, {{reader_.stream(), reader_.position()}});
        if (is_cancelled_)
            connection_->abort();
        else
            co_await connection_->end_stream();
        co_return false;
    }

    [[nodiscard]] wakeup& wake() noexcept override { return reader_.wake(); }

    void cancel() noexcept override {
        is_cancelled_ = true;
        reader_.stop(ending::shutdown);
    }

private:
    void watch(wakeup& waiting) override { out_.watch(waiting); }

    void unwatch(wakeup& waiting) noexcept override { out_.unwatch(waiting); }

    [[nodiscard]] bool is_ready() const noexcept override { return out_.is_ready(); }

    [[nodiscard]] bool is_gone() const noexcept override { return out_.is_closed(); }

    [[nodiscard]] ending why_gone() const noexcept override { return out_.why_closed(); }

    void frames(const frame_slice& slice) override {
        told_ = progress_at(slice.last());
        out_.push_copy(text_.data(slice.bytes()) + text_.control(slice.last(), *told_));
    }

    void moved(offset_t) override {}

    void caught_up(offset_t head) override { tell(head, progress_at(head)); }

    void gap(const gap_signal&) override {}

    void ended(offset_t head) override { tell(head, progress::closed); }

    /// The hub may not have heard yet of all that the store had at the start.
    [[nodiscard]] progress progress_at(offset_t after) const {
        const auto bounds = reader_.bounds();
        if (after < std::max(bounds.head, head_at_start_)) return progress::behind;
        return bounds.is_closed ? progress::closed : progress::up_to_date;
    }

    void tell(offset_t after, progress reached) {
        if (std::exchange(told_, reached) != reached) out_.push_copy(text_.control(after, reached));
    }

    void look(watchdog::clock::time_point now) {
        if (is_over_) return;
        if (const auto why = rights_.why_disconnect()) reader_.stop(*why);
        const auto stay = std::chrono::duration_cast<std::chrono::milliseconds>(now - began_);
        if (stay_max_ && stay >= *stay_max_) reader_.stop(ending::finished);
        const auto silence_max = shard_.settings.heartbeat - shard_.watchdog.period();
        if (told_ && out_.is_ready() && now - out_.last_push() >= silence_max)
            out_.push(net::piece{nullptr, ":\n"});
    }

    shard_services& shard_;
    live_client who_;
    access rights_;
    std::unique_ptr<net::http_stream> connection_;
    net::stream_writer& out_; // The connection's.
    event_text text_;
    offset_t head_at_start_;
    watchdog::clock::time_point began_ = watchdog::clock::now();
    std::optional<std::chrono::milliseconds> stay_max_;
    std::optional<progress> told_; // By the last control event.
    bool is_over_ = false;
    bool is_cancelled_ = false;
    subscription reader_;
    live_readers::entry listed_;
    watchdog::member clock_;
};

} // namespace

void begin_event_stream(exchange& request, const read_start& start, opening found) {
    net::response head(200);
    head.set("Content-Type", event_stream_type(start.state.type));
    head.set("Cache-Control", "no-store, no-cache, no-transform");
    head.set("X-Accel-Buffering", "no");
    if (start.state.type.is_binary()) head.set("Stream-SSE-Data-Encoding", "base64");
    request.add_common_headers(head);
    auto reader = std::make_unique<following_reader>(request, start, std::move(found));
    reader->begin(head);
    request.shard.sessions.keep("durable event stream", std::move(reader));
}

} // namespace streamld::api::durable
