#pragma once
// The protocol's words: offsets, cursors, and the headers that tell a place. Any thread.

#include "api/exchange/exchange.hpp"
#include "store/cursor_verdict.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api::durable {

/// What an offset means: behind this event, in this life of the stream.
struct stream_place {
    store::offset_t after = 0;
    std::string epoch;
};

/// `0000000000000041_<epoch>`: as text they sort like the events.
[[nodiscard]] std::string offset_text(store::offset_t after, std::string_view epoch);
[[nodiscard]] std::optional<stream_place> parse_place(std::string_view text);

/// Readers repeat it in their next URL, which is then the same for all who ask at about one time,
/// and never one that the reader has asked for before.
[[nodiscard]] std::string next_cursor(std::string_view shown);

[[nodiscard]] bool asks_to_close(const net::request& head);

/// Stream-Next-Offset, and Stream-Closed if that is the end.
void tell_place(net::response& answer, const store::stream_bounds& bounds, store::offset_t after);

/// An answer without a body that tells the head.
[[nodiscard]] net::response answer_at_head(int status, const store::stream_bounds& bounds);

/// Adds the headers that every response of the protocol has, including errors.
void add_common_headers(exchange& request);

} // namespace streamld::api::durable
