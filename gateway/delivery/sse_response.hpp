#pragma once
// The SSE messages for one or more named streams (docs/reference/sse.md). An event id holds the
// positions in all of them, so the sinks of one response share an sse_response. Single thread.

#include "hub/common/sink.hpp"
#include "hub/stream/stream_start.hpp"
#include "net/response.hpp"
#include "net/stream_writer.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace streamld {

/// How a client learns its position when there is no event to carry it.
enum class position_form {
    event, // From an event named `position`.
    id,    // From an id without data. Parsers store it, and dispatch no event.
    line,  // From an id in the block of the next event, because some parsers dispatch every block.
};

struct sse_options {
    wire_format format;
    position_form position = position_form::event;
    bool has_epoch_id = true;          // False with id=sequence.
    bool has_gap_event = false;        // gap=event or safe=true
    bool has_heartbeat_event = false;  // heartbeat=event
    bool has_disconnect_event = false; // disconnect=event
    bool is_filtered = false;          // Named streams are filtered or conflated.
    bool is_durable_stream = false;    // That protocol has neither `retry:` lines nor aborts.

    /// If false, the client wants only data: it gets no `gap`, `end` or `staleness` event.
    [[nodiscard]] bool has_named_events() const noexcept {
        return has_gap_event || position == position_form::event;
    }
};

class sse_response : public std::enable_shared_from_this<sse_response> {
public:
    sse_response(net::stream_writer& out, const sse_options& options) noexcept
        : out_(out), options_(options) {}

    /// Returns the stream's sink. Ids list the streams in the order of these calls.
    std::unique_ptr<sink> add(const std::string& stream, const opening& start);

    /// Queues the first position. Call it after the last add(), and before any sink is used.
    void begin(const read_notice& notice);

    /// Call this only after the last add().
    void signal(const read_signal& signal);

private:
    class stream_part;

    struct place {
        std::string stream;
        std::string encoded; // As it stands in an id over several streams.
        std::string epoch;
        offset_t cursor = 0;
        offset_t latest_through = 0;
        offset_t head = 0; // When the response began, or a horizon that has passed it.
    };

    [[nodiscard]] bool is_multiple() const noexcept { return places_.size() > 1; }

    void frames(std::size_t index, const frame_slice& slice);
    [[nodiscard]] std::size_t index_of(const std::string& stream) const;
    void append_id(std::string& out, bool has_epochs) const;
    [[nodiscard]] std::string by_stream(offset_t place::*number) const;
    void push_position(bool has_heads = false, const read_notice& notice = {});

    net::stream_writer& out_;
    sse_options options_;
    bool has_moved_ = false; // A cursor has moved since the last id was written.
    std::vector<place> places_;
};

/// Queues a signal as a named event, or only its id if the client does not want that event. A
/// client with named events always gets a position that has a read_notice.
void push_sse_signal(
    net::stream_writer& out,
    const sse_options& options,
    signal_kind kind,
    const std::string& id_line,
    std::string_view json,
    bool has_notice = false
);

/// The reserved ID of a final `gap` event. A client that reconnects with it gets status 409.
struct gap_id {
    store::verdict reason = store::verdict::trimmed;
    std::size_t stream = 0; // An index into the request's streams.

    /// Returns nothing for any other ID.
    [[nodiscard]] static std::optional<gap_id> parse(std::string_view id);

    [[nodiscard]] std::string line() const;
};

[[nodiscard]] net::response event_stream_head();

/// A `retry:` line with a random number of milliseconds, so that clients do not reconnect together.
[[nodiscard]] std::string retry_line(int least, int most);

} // namespace streamld
