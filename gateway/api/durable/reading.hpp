#pragma once
// What the three ways to read have in common: at once, by long-poll, and as an event stream. On the
// session's coroutine.

#include "api/durable/stream_state.hpp"
#include "api/exchange/exchange.hpp"
#include "api/read/open_read.hpp"

#include <chrono>
#include <cstddef>
#include <string>

namespace streamld::api::durable {

/// A response ends after the event that reaches this size.
inline constexpr std::size_t part_bytes_max = std::size_t{1} << 20;

struct read_start {
    stream_state state;
    store::offset_t after = 0;
    std::string cursor;            // For the answers to live reads.
    std::string partial_character; // SSE: the bytes before `after` that begin the next character.
    read_notice notice;

    /// A live read ends after this time, so that the reader's return renews the stream's TTL.
    [[nodiscard]] std::optional<std::chrono::milliseconds> stay_max() const;
};

struct read_part {
    store::stream_bounds bounds;
    store::offset_t through = 0;
    std::string body;
};

/// Why a reader cannot go on from its offset: 410, or 404 where the stream is gone.
[[nodiscard]] problem lost_place(store::verdict why, const store::stream_bounds& bounds);

/// Reads one response's events. A long-poll has none if its time is over or the stream has closed.
/// Throws problem.
boost::asio::awaitable<read_part>
collect_part(exchange& request, const read_start& start, opened_read opened);

/// Hands the connection over to an event stream.
void begin_event_stream(exchange& request, const read_start& start, opened_read opened);

} // namespace streamld::api::durable
