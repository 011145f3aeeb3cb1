#include "api/durable/reading.hpp"

#include "api/read/bounded_read.hpp"
#include "hub/stream/stream_subscription.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api::durable {

namespace {

struct part_sink final : sink {
    part_sink(const content_type& type, memory_charge& charge) noexcept
        : content(type), memory(charge) {}

    [[nodiscard]] bool wants_more() const noexcept override {
        return content.bytes() < part_bytes_max;
    }

    [[nodiscard]] sink_output output() const noexcept override {
        return {.page = &memory, .bytes = content.bytes()};
    }

    void frames(const frame_slice& slice) override { content.add(slice.bytes()); }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) found_gap = signal;
        if (signal.kind == signal_kind::ended) has_ended = true;
    }

    read_content content;
    memory_charge& memory;
    std::optional<read_signal> found_gap;
    bool has_ended = false;
};

} // namespace

std::optional<std::chrono::milliseconds> read_start::stay_max() const {
    if (!state.ttl) return std::nullopt;
    return std::chrono::milliseconds(std::chrono::seconds(*state.ttl)) / 2;
}

problem lost_place(store::verdict why, const store::stream_bounds& bounds) {
    if (!bounds.exists) return no_such_stream();
    const std::string reason =
        why == store::verdict::trimmed
            ? "the events after this offset were trimmed"
            : "this offset does not belong to the stream, which may have been deleted or restored";
    return {kind::event_gone, reason + "; use offset=-1 to read from the oldest available event"};
}

boost::asio::awaitable<read_part>
collect_part(exchange& request, const read_start& start, opened_read opened) {
    const bool waits = opened.request.kind == read_kind::long_poll;
    read_part part{opened.stream.bounds};
    part_sink output(start.state.type, request.http->memory());
    bounded_read read(request, transport::longpoll, std::move(opened), output);
    const auto wait = request.shard.settings.heartbeat;
    const auto deadline = watchdog::clock::now() + std::min(wait, start.stay_max().value_or(wait));
    const auto has_timed_out = [&](watchdog::clock::time_point now) { return now >= deadline; };
    co_await read.poll(has_timed_out);

    if (output.found_gap) throw lost_place(output.found_gap->reason, output.found_gap->bounds);
    const auto& source = read.source<stream_subscription>();
    part.through = source.position();
    part.body = output.content.take();
    if (waits) {
        part.bounds.head = source.bounds().head;
        part.bounds.is_closed = output.has_ended;
    }
    co_return part;
}

} // namespace streamld::api::durable
