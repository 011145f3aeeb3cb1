#pragma once
// The 409 of a start that is not resolvable: the GapSignal itself, never cached.

#include "api/exchange/exchange.hpp"
#include "api/exchange/subscribe_request.hpp"
#include "hub/gap.hpp"
#include "net/response.hpp"

#include <optional>

namespace streamld::api {

[[nodiscard]] net::response gap_answer(const gap_signal& gap, bool is_jsonld);
[[nodiscard]] net::response
gap_answer(const pattern_request& asked, store::verdict why, bool is_jsonld);

/// What alone can keep a read from its start (it leaves out what was trimmed): it names an epoch
/// that is not the stream's. Counts the gap; empty if the read may begin.
[[nodiscard]] std::optional<net::response> refuse_foreign_epoch(
    const exchange& request,
    const subscribe_request& asked,
    const store::stream_bounds& bounds,
    bool is_jsonld
);

} // namespace streamld::api
