#pragma once
// Stored events as CloudEvents in JSON, each on one line (docs/reference/cloudevents.md). What was
// published as one keeps its attributes; all else gets some from the log. Pure; any thread.

#include "store/requests.hpp"

#include <string>
#include <string_view>

namespace streamld {

struct event_origin {
    std::string_view stream;
    std::string_view epoch;
};

/// Always one: a stored batch is its data.
void append_cloud_event(std::string& out, event_origin origin, const store::event_view& stored);

/// The same, but a stored batch gives each of its events, with `separator` between them.
void append_cloud_events(
    std::string& out,
    event_origin origin,
    const store::event_view& stored,
    std::string_view separator
);

/// A gap or an end at a position of a pattern, as a CloudEvent of the type `streamld.<name>`.
[[nodiscard]] std::string cloud_signal(
    std::string_view stream, std::string_view name, std::string_view position, std::string_view json
);

} // namespace streamld
