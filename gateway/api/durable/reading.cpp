#include "api/durable/reading.hpp"

#include "api/exchange/memory.hpp"
#include "api/read/bounded_read.hpp"
#include "hub/stream/stream_subscription.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api::durable {

namespace {

struct part_sink final : sink {
    part_sink(const content_type& type, net::memory_reservation& reserved) noexcept
        : content(type), memory(reserved) {}

    [[nodiscard]] bool wants_more() const noexcept override {
        return content.bytes() < part_bytes_max && refused_bytes == 0;
    }

    void frames(const frame_slice& slice) override {
        const std::size_t bytes = content.bytes() + slice.bytes().size();
        if (!memory.try_reserve(net::memory_use::response, bytes)) refused_bytes = bytes;
        if (refused_bytes > 0) return;
        content.add(slice.bytes());
        last = slice.last();
    }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) found_gap = signal;
        if (signal.kind == signal_kind::ended) has_ended = true;
    }

    read_content content;
    net::memory_reservation& memory;
    std::size_t refused_bytes = 0;
    offset_t last = 0;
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
    // A long-poll returns what it has, because a repeated `now` would skip the refused events.
    if (output.refused_bytes > 0 && !waits) throw memory_needed(output.refused_bytes);
    part.through =
        output.refused_bytes > 0 ? std::max(start.after, output.last) : source.position();
    part.body = output.content.take();
    if (waits) {
        part.bounds.head = source.bounds().head;
        part.bounds.is_closed = output.has_ended;
    }
    co_return part;
}

} // namespace streamld::api::durable
