#pragma once
// One text/event-stream response: its first block, its ids over one or several streams, heartbeats
// and its last words. Owned by the session that answers; each of its streams writes through an
// sse_sink (docs/reference/sse.md). Single thread.

#include "base/watchdog.hpp"
#include "hub/cursor.hpp"
#include "hub/gap.hpp"
#include "hub/sink.hpp"
#include "net/http_stream.hpp"

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>
#include <vector>

namespace streamld {

/// How a reader learns its place while there is no event to tell it.
enum class position_form {
    event, // From an event named `position`.
    id,    // From an id without data: parsers store it, and hand out no event.
    line,  // From an id in the block of the next event: some parsers hand out each block.
};

struct sse_options {
    bool is_multiple = false;  // Ids are `a=41&b=7`, the position in all.
    bool has_epoch_id = false; // `41.<epoch>`
    bool is_filtered = false;  // By key: the position moves without events.
    bool is_jsonld = false;
    position_form position = position_form::event;
    bool tells_gap = true;             // As an event, and an end, too. Else the response is cut.
    bool has_heartbeat_event = false;  // Silence is broken by an event, not by a comment.
    bool has_disconnect_event = false; // The last event says why the gateway ends the response.
    bool tells_heads = false;          // With the first position.
    bool is_snapshot_trimmed = false;  // In any of the streams. The first position reports it.
    bool is_cloud_event = false;       // A frame may be several messages.
    std::chrono::milliseconds heartbeat{15'000};
};

class sse_response {
public:
    sse_response(net::http_stream& connection, watchdog& clock, const sse_options& options);
    sse_response(const sse_response&) = delete;
    sse_response& operator=(const sse_response&) = delete;

    /// Before begin(), in the order in which ids name them. Returns its index.
    std::size_t
    add(std::string stream,
        const store::stream_bounds& bounds,
        offset_t start,
        offset_t latest_through);

    /// Queues the headers and the first block: `retry:` and the named event `position`.
    void begin(const net::response& head);

    void frames(std::size_t index, const frame_slice& slice);
    void moved(std::size_t index, offset_t scanned);
    void overtaken(std::size_t index, offset_t horizon);
    void passed_latest();
    void caught_up();
    void gap(const gap_signal& signal);
    void ended(std::size_t index, offset_t head);

    /// Where each stream stands, as far as was written.
    [[nodiscard]] std::vector<reader_place> places() const;

    [[nodiscard]] const sse_options& options() const noexcept { return options_; }

    [[nodiscard]] net::stream_writer& out() noexcept { return out_; }

private:
    struct place {
        std::string stream;
        std::string encoded; // As it stands in an id over several streams.
        std::string epoch;
        offset_t cursor = 0;
        offset_t latest_through = 0;
        offset_t head = 0; // When the response began, or a horizon that has passed it.
    };

    void look(watchdog::clock::time_point now);
    void append_id(std::string& out, bool has_epochs) const;
    void append_position(std::string& out, bool has_heads) const;
    void append_position_data(std::string& out, bool has_heads) const;
    [[nodiscard]] std::string by_stream(offset_t place::*number) const;
    bool tell_position();
    void push_position(bool has_heads = false);
    void push(std::string_view text);

    net::http_stream& connection_;
    net::stream_writer& out_; // The connection's.
    sse_options options_;
    std::vector<place> places_;
    bool has_moved_ = false; // Past events that the key left out, since the last id was written.
    std::chrono::milliseconds silence_max_;
    watchdog::member watch_;
};

/// One stream's way into the response.
class sse_sink final : public sink {
public:
    sse_sink(sse_response& response, std::size_t index) noexcept
        : response_(response), index_(index) {}

    void watch(wakeup& waiting) override { response_.out().watch(waiting); }

    void unwatch(wakeup& waiting) noexcept override { response_.out().unwatch(waiting); }

    [[nodiscard]] bool is_ready() const noexcept override { return response_.out().is_ready(); }

    [[nodiscard]] bool is_gone() const noexcept override { return response_.out().is_closed(); }

    [[nodiscard]] ending why_gone() const noexcept override { return response_.out().why_closed(); }

    void frames(const frame_slice& slice) override { response_.frames(index_, slice); }

    void moved(offset_t scanned) override { response_.moved(index_, scanned); }

    void overtaken(offset_t horizon) override { response_.overtaken(index_, horizon); }

    void passed_latest() override { response_.passed_latest(); }

    void caught_up(offset_t) override { response_.caught_up(); }

    void gap(const gap_signal& signal) override { response_.gap(signal); }

    void ended(offset_t head) override { response_.ended(index_, head); }

private:
    sse_response& response_;
    std::size_t index_;
};

/// The headers of every event stream.
[[nodiscard]] net::response event_stream_head();

/// The last words of a response whose reader has ended, and its end.
boost::asio::awaitable<void>
end_event_stream(net::http_stream& connection, ending why, const sse_options& options);

/// Ticks are coarse: the heartbeat goes out with the last one that is still in time.
[[nodiscard]] std::chrono::milliseconds
longest_silence(const sse_options& options, const watchdog& clock) noexcept;

/// The event named `heartbeat`.
[[nodiscard]] std::string heartbeat_event(bool is_jsonld);

/// `retry:` in milliseconds, jittered so that clients do not return in one instant.
[[nodiscard]] std::string retry_line(int least, int most);

} // namespace streamld
