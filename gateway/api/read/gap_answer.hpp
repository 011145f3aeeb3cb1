#pragma once
// The 409 of a start that is not resolvable: the GapSignal itself, never cached.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"
#include "hub/gap.hpp"
#include "net/response.hpp"

#include <optional>

namespace streamld::api {

[[nodiscard]] net::response gap_answer(const gap_signal& gap, bool is_jsonld);
[[nodiscard]] net::response
gap_answer(const pattern_request& asked, store::verdict why, bool is_jsonld);

/// Counts the gap of a page or range whose next events were trimmed, and returns its response.
[[nodiscard]] net::response refuse_trimmed(
    const exchange& request,
    const std::string& stream,
    const store::stream_bounds& bounds,
    bool is_jsonld
);

/// The same if the read names an epoch that is not the stream's. Otherwise returns nothing.
[[nodiscard]] std::optional<net::response> refuse_foreign_epoch(
    const exchange& request,
    const subscribe_request& asked,
    const store::stream_bounds& bounds,
    bool is_jsonld
);

} // namespace streamld::api
