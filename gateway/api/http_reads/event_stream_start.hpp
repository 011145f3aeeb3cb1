#pragma once
// Where an event stream begins and how it is written, from the request's headers and query
// (docs/reference/sse.md). Pure.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"
#include "delivery/sse_response.hpp"
#include "encoding/frame.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

struct event_id {
    store::offset_t after = 0;
    std::string epoch; // Empty where the id names none.
    std::optional<store::offset_t> latest_through;

    event_id(store::offset_t position, std::string log) : after(position), epoch(std::move(log)) {}
};

/// What append_event_id() writes.
[[nodiscard]] std::optional<event_id> parse_event_id(std::string_view text);

/// `a=41&b=7`, form-encoded names, each position in either form. Empty optional where malformed.
[[nodiscard]] std::optional<std::map<std::string, event_id>> parse_event_ids(std::string_view text);

struct event_stream_start {
    std::vector<subscribe_request> requests; // One for each stream, or one for the pattern.
    sse_options options;
    bool is_reconnect = false;      // The request has a Last-Event-ID.
    std::optional<gap_id> gap = {}; // Set if that is the ID of a final `gap` event.
};

/// `streams` is empty for a pattern. Throws problem.
[[nodiscard]] event_stream_start
read_event_stream_start(const exchange& request, const std::vector<std::string>& streams);

} // namespace streamld::api
