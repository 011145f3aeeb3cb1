#pragma once
// Events as bytes ready for the wire: built once per event and format, immutable, shared by every
// reader on every shard. A block's frames lie one behind the other, so a run of them is one
// contiguous piece. Any thread.

#include "store/requests.hpp"

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld {

using store::offset_t;

enum class framing : std::uint8_t {
    sse,            // id: and data: lines and the blank line.
    sse_with_epoch, // The same with ids of the form `41.<epoch>`.
    // data: line and blank line. The sink writes the id, since one response has several streams.
    sse_bare,
    websocket,         // RFC 6455 text frame header and the ReplicationFrame.
    websocket_deflate, // The same, compressed (RFC 7692) if that makes it shorter.
    line,              // One EventEnvelope and a line feed (NDJSON).
    item,              // One EventEnvelope (the events of a page).
    payload,           // The bytes that were published, and nothing else.
    stored,            // Never sent. It carries events to the tails of views; see decode_stored().
    scanned,           // The same bytes, for a sink that examines the events itself.
};

/// What a frame contains.
enum class frame_content : std::uint8_t {
    envelope,
    jsonld,
    payload,     // Only for SSE and NDJSON.
    cloud_event, // Not for WebSocket. A frame can hold several CloudEvents.
    raw,         // Only for SSE: the event name and data as they were published.
};

/// An event is encoded once for each wire format that has a subscriber.
struct wire_format {
    framing how = framing::websocket;
    frame_content content = frame_content::envelope;
    bool names_events = false; // For SSE: the key is the event name.

    [[nodiscard]] bool is_jsonld() const noexcept { return content == frame_content::jsonld; }

    [[nodiscard]] bool is_raw() const noexcept { return content == frame_content::raw; }

    [[nodiscard]] bool is_cloud_event() const noexcept {
        return content == frame_content::cloud_event;
    }

    friend constexpr auto operator<=>(const wire_format&, const wire_format&) = default;
};

/// For framing::stored and framing::scanned. The result refers to `frame`.
[[nodiscard]] store::event_view decode_stored(std::string_view frame) noexcept;

/// A view of frames. Behind a block_ptr, it shares one allocation with everything that it refers
/// to, because memory that one thread allocates and another frees is expensive.
class frame_block {
public:
    struct entry {
        offset_t sequence = 0;
        // Where the frame ends in bytes(); it begins where the one before ends.
        std::uint32_t end = 0;
        std::uint32_t key_begin = 0;
        std::uint16_t key_bytes = 0;
    };

    [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }

    [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

    [[nodiscard]] offset_t first() const noexcept { return entries_.front().sequence; }

    [[nodiscard]] offset_t last() const noexcept { return entries_.back().sequence; }

    [[nodiscard]] offset_t sequence(std::size_t i) const noexcept { return entries_[i].sequence; }

    [[nodiscard]] std::string_view key(std::size_t i) const noexcept {
        return keys_.substr(entries_[i].key_begin, entries_[i].key_bytes);
    }

    /// See decode_stored().
    [[nodiscard]] store::event_view event(std::size_t i) const noexcept;

    /// Frames [from, to) as one piece.
    [[nodiscard]] std::string_view bytes(std::size_t from, std::size_t to) const noexcept;

    /// A new block with the frames [from, to).
    [[nodiscard]] std::shared_ptr<const frame_block> copy(std::size_t from, std::size_t to) const;

    [[nodiscard]] std::size_t memory() const noexcept { return memory_; }

    [[nodiscard]] std::string_view stream() const noexcept { return stream_; }

    [[nodiscard]] std::string_view epoch() const noexcept { return epoch_; }

    [[nodiscard]] wire_format format() const noexcept { return format_; }

    /// When this process committed or noticed the events; the epoch of the clock for pages of
    /// history.
    [[nodiscard]] std::chrono::steady_clock::time_point noticed_at() const noexcept {
        return noticed_at_;
    }

private:
    friend class block_builder;
    std::span<const entry> entries_;
    std::string_view bytes_;
    std::string_view epoch_;
    std::chrono::steady_clock::time_point noticed_at_{};
    std::string_view keys_;
    std::string_view stream_;
    std::size_t memory_ = 0;
    wire_format format_;
};

using block_ptr = std::shared_ptr<const frame_block>;

/// Frames [from, to) of a block: what a sink is given, for the time of that call.
struct frame_slice {
    const block_ptr& block;
    std::size_t from = 0;
    std::size_t to = 0;

    [[nodiscard]] std::string_view bytes() const noexcept { return block->bytes(from, to); }

    [[nodiscard]] std::size_t size() const noexcept { return to - from; }

    [[nodiscard]] offset_t last() const noexcept { return block->sequence(to - 1); }
};

/// Encodes events of one stream in one format. The stream's name and epoch must stay valid while
/// the builder is in use.
class block_builder {
public:
    /// Call start() before adding events.
    block_builder() = default;

    block_builder(std::string_view stream, std::string_view epoch, wire_format format) {
        start(stream, epoch, format);
    }

    /// Reuses an empty builder's buffers for another stream or format.
    void start(std::string_view stream, std::string_view epoch, wire_format format);

    /// The events are the newest of their keys as of this one, and their SSE ids say so.
    void set_latest_through(offset_t through) noexcept { latest_through_ = through; }

    void add(const store::event_view& event);
    /// Adds a frame that is already encoded.
    void add(offset_t sequence, std::string_view key, std::string_view frame);
    /// The same bytes, elsewhere. `members`: more for the ReplicationFrame, each behind a comma.
    void encode(std::string& out, const store::event_view& stored, std::string_view members);

    [[nodiscard]] std::string_view epoch() const noexcept { return epoch_; }

    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_.size(); }

    [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

    /// The frames so far, for a caller that keeps none of them. Valid until add() or finish().
    [[nodiscard]] frame_block frames() const noexcept;

    /// Copies the frames into a block that can be kept and shared, and empties the builder.
    [[nodiscard]] block_ptr finish(std::chrono::steady_clock::time_point noticed_at);

private:
    void end_frame(offset_t sequence, std::string_view key);
    [[nodiscard]] std::size_t estimated_bytes(const store::event_view& event) const noexcept;
    void append_id(std::string& out, offset_t sequence) const;
    void append_cloud_frame(std::string& out, const store::event_view& stored) const;
    void append_raw_frame(std::string& out, const store::event_view& stored);
    void append_message(std::string& out, std::string_view text) const;
    void append_data(std::string& out, const store::event_view& event, std::string_view members);
    void append_frame(std::string& out, const store::event_view& event, std::string_view members);
    void append_envelope(std::string& out, const store::event_view& event, bool is_typed);
    void append_metadata(std::string& out, const store::event_view& event, bool is_typed);
    void append_times(std::string& out, const store::event_view& event);
    void append_payload(std::string& out, const store::event_view& event);

    wire_format format_;
    offset_t latest_through_ = 0;
    std::string stream_json_; // The name as a JSON string, escaped once.
    std::string_view stream_;
    std::string_view epoch_;
    std::string bytes_;
    std::string keys_;
    std::vector<frame_block::entry> entries_;
    std::string times_json_; // The members createdAt and createdAtMs for time_.
    std::optional<std::pair<std::int64_t, std::int16_t>> time_; // Second and millisecond.
    std::string scratch_; // One WebSocket message, whose length goes first.
};

/// A reader's place in one stream as an SSE id: `41`, with `~900` while it is below
/// `latest_through`, and with `.<epoch>` unless that is empty.
void append_event_id(
    std::string& out, offset_t cursor, offset_t latest_through, std::string_view epoch
);

/// Where the last message of an event stream's frame begins. The id belongs to that one, so that a
/// reader who was cut off before it gets the frame again.
[[nodiscard]] std::size_t last_message_at(std::string_view frame) noexcept;

/// The absolute URL of the JSON-LD context, for frame_content::jsonld. Set once before any loop
/// runs.
void set_jsonld_context_url(std::string url);
[[nodiscard]] const std::string& jsonld_context_url() noexcept;

/// One EventEnvelope as it stands in a page (format `item`).
[[nodiscard]] std::string
envelope_json(std::string_view stream, const store::event_view& event, bool is_jsonld);

} // namespace streamld
