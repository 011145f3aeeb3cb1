#pragma once
// The JSON page of events (docs/reference/http-read.md), for plain reads and long-polls alike.
// A page without `wait` has an ETag, and becomes a 304 response if the client already has it.

#include "api/exchange/exchange.hpp"
#include "delivery/page_sink.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "net/response.hpp"
#include "store/cursor_verdict.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

/// A page ends behind the event that reaches it.
inline constexpr std::size_t page_bytes_max = std::size_t{8} << 20;
/// What is there already may be read for so long beyond the wait.
inline constexpr std::chrono::seconds page_reading_max{5};
/// The Vary header of pages and ranges.
inline constexpr std::string_view read_varies_by = "Accept, Accept-Encoding";

struct page_facts {
    std::string stream;
    store::stream_bounds bounds;
    store::offset_t after = 0; // The cursor the page began behind.
    store::offset_t last = 0;  // The last event's number; meaningful if count > 0.
    std::size_t count = 0;
    std::size_t limit = 100;
    store::offset_t scanned = 0;                   // max(after, head) if the page is not full.
    std::optional<store::offset_t> latest_through; // Set for a table reader; see cursor.
    std::optional<std::int64_t> until_ms;
    read_notice notice;
    wire_format format;

    /// The page is of the moment when `head` was the newest event.
    void set_head(store::offset_t head) noexcept {
        if (head >= bounds.head) return;
        bounds.head = head;
        bounds.is_closed = false;
    }
};

/// `limit=` of a page: 100 by default, or N with `last=N`; more than 1000 means 1000. Throws
/// problem invalid-parameter.
[[nodiscard]] std::size_t page_limit(const parameters& query);

/// `wait=` of a long-poll. Throws problem invalid-parameter.
[[nodiscard]] std::chrono::seconds read_wait(const parameters& query);

/// The Link header that continues the read of a pattern at `next`.
[[nodiscard]] std::string
next_pattern_link(const parameters& query, const journal_position& next, wire_format format);

[[nodiscard]] net::response pattern_page_response(
    exchange& request,
    const journal_position& start,
    const pattern_subscription& reader,
    const pattern_page_sink& page,
    read_notice notice,
    wire_format format
);

/// `items` has the events, separated by commas.
[[nodiscard]] net::response
page_response(exchange& request, const page_facts& facts, std::string_view items);

} // namespace streamld::api
