// live=sse. The protocol has no gap event. After a gap, the response ends, and the client gets an
// error status when it reconnects with its last offset.

#include "api/durable/event_text.hpp"
#include "api/durable/reading.hpp"
#include "api/read/event_stream_session.hpp"
#include "api/read/gap_answer.hpp"
#include "base/ascii.hpp"
#include "delivery/writer_sink.hpp"
#include "hub/stream/stream_subscription.hpp"

#include <algorithm>

namespace streamld::api::durable {

namespace {

/// The protocol's conformance suite requires the bare type for streams that name no charset.
std::string_view event_stream_type(const content_type& of_stream) {
    const auto type = parse_media_type(of_stream.text);
    const auto* charset = type ? type->find("charset") : nullptr;
    const bool is_utf8 = charset != nullptr && equals_ignoring_case(*charset, "utf-8");
    return is_utf8 ? "text/event-stream; charset=utf-8" : "text/event-stream";
}

class event_sink final : public writer_sink {
public:
    event_sink(net::stream_writer& out, const read_start& start)
        : writer_sink(out), text_(start), head_at_start_(start.state.bounds.head) {}

    void opened(const stream_subscription& source) override { source_ = &source; }

    void frames(const frame_slice& slice) override {
        reported_ = progress_at(slice.last());
        // The copy counts in the memory budget for as long as it keeps the block.
        const auto copy = std::make_shared<const std::pair<std::string, block_ptr>>(
            text_.data(slice.bytes()) + text_.control(slice.last(), *reported_), slice.block
        );
        out_.push({copy, copy->first});
    }

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = true, .is_copy = true};
    }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::caught_up)
            report(signal.cursor, progress_at(signal.cursor));
        if (signal.kind == signal_kind::ended) report(signal.cursor, progress::closed);
    }

private:
    /// The hub may not yet know all events that the store had at the start.
    [[nodiscard]] progress progress_at(offset_t after) const {
        const auto bounds = source_->bounds();
        if (after < std::max(bounds.head, head_at_start_)) return progress::behind;
        return bounds.is_closed ? progress::closed : progress::up_to_date;
    }

    void report(offset_t after, progress reached) {
        if (std::exchange(reported_, reached) != reached)
            out_.push_copy(text_.control(after, reached));
    }

    const stream_subscription* source_ = nullptr;
    event_text text_;
    offset_t head_at_start_;
    std::optional<progress> reported_; // By the last control event.
};

} // namespace

void begin_event_stream(exchange& request, const read_start& start, opened_read opened) {
    net::response head(200);
    head.set("Content-Type", event_stream_type(start.state.type));
    head.set("Cache-Control", "no-store, no-cache, no-transform");
    head.set("X-Accel-Buffering", "no");
    if (start.state.type.is_binary()) head.set("Stream-SSE-Data-Encoding", "base64");
    add_notice(request, head, start.notice);
    auto& session =
        event_stream_session::start(request, std::move(head), {.is_durable_stream = true});
    if (const auto duration = start.stay_max()) session.end_after(*duration);
    session.subscribe(std::move(opened), std::make_unique<event_sink>(session.out(), start));
}

} // namespace streamld::api::durable
