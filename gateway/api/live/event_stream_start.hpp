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
    std::vector<subscribe_request> requests;       // One per stream, in the order asked for.
    bool is_return = false;                        // It showed the last id that it received.
    bool tells_gap_as_event = false;               // ?gap=event
    bool has_epoch_id = false;                     // ?id=epoch
    bool is_jsonld = false;                        // ?format=ld+json
    bool is_payload_alone = false;                 // ?format=payload
    bool is_cloud_event = false;                   // ?format=cloudevents
    bool has_heartbeat_event = false;              // ?heartbeat=event
    bool has_disconnect_event = false;             // ?disconnect=event
    position_form position = position_form::event; // ?position=

    [[nodiscard]] wire_format format(bool is_multiple) const;

    /// The response's; what does not come from the request is left as it is.
    [[nodiscard]] sse_options options(bool is_multiple) const;
};

/// The id that the reader shows, or empty. Throws problem.
[[nodiscard]] std::string last_event_id(const exchange& request);

/// How it is written, without any request. Throws problem.
[[nodiscard]] event_stream_start read_event_stream_form(const parameters& query);

/// Throws problem.
[[nodiscard]] event_stream_start read_event_stream_start(
    const exchange& request, const std::vector<std::string>& streams, bool is_multiple
);

} // namespace streamld::api
