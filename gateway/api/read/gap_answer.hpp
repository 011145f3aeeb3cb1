#pragma once
// The 409 response to a read that has a gap.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"

namespace streamld::api {

[[nodiscard]] net::response gap_response(std::string signal_json, bool is_jsonld);

/// Finds and counts the gap of a page or range, which read the store without the hub. They have a
/// gap if the request names another epoch, or if `is_trimmed`.
[[nodiscard]] std::optional<gap_signal> find_gap(
    const exchange& request,
    const subscribe_request& wanted,
    const store::stream_bounds& bounds,
    bool is_trimmed
);

} // namespace streamld::api
