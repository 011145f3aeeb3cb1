// live=long-poll, for a client that is at the head.

#include "api/durable/reading.hpp"
#include "api/read/bounded_read.hpp"
#include "hub/stream/stream_subscription.hpp"

#include <algorithm>

namespace streamld::api::durable {

namespace {

struct part_sink final : sink {
    explicit part_sink(const content_type& type) noexcept : content(type) {}

    [[nodiscard]] bool wants_more() const noexcept override {
        return content.bytes() < part_bytes_max;
    }

    void frames(const frame_slice& slice) override { content.add(slice.bytes()); }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) found_gap = signal;
        if (signal.kind == signal_kind::ended) has_ended = true;
    }

    read_content content;
    std::optional<read_signal> found_gap;
    bool has_ended = false;
};

} // namespace

boost::asio::awaitable<read_part> wait_for_part(exchange& request, const read_start& start) {
    opened_read opened = co_await open_live(request, start, read_kind::long_poll);
    part_sink output(start.state.type);
    bounded_read read(request, transport::longpoll, std::move(opened), output);
    const auto wait = request.shard.settings.heartbeat;
    const auto deadline = watchdog::clock::now() + std::min(wait, start.stay_max().value_or(wait));
    const auto has_timed_out = [&](watchdog::clock::time_point now) { return now >= deadline; };
    co_await read.poll(has_timed_out);

    if (output.found_gap) throw lost_place(output.found_gap->reason, output.found_gap->bounds);
    const auto& source = read.source<stream_subscription>();
    read_part part{start.state.bounds, source.position(), output.content.take()};
    part.bounds.head = source.bounds().head;
    part.bounds.is_closed = output.has_ended;
    co_return part;
}

} // namespace streamld::api::durable
