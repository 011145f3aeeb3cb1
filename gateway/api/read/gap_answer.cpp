#include "api/read/gap_answer.hpp"

namespace streamld::api {

net::response gap_response(std::string signal_json, bool is_jsonld) {
    net::response response{409};
    response.problem = "gap";
    response.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    response.set("Cache-Control", "no-store");
    response.body = std::move(signal_json);
    return response;
}

std::optional<gap_signal> find_gap(
    const exchange& request,
    const subscribe_request& wanted,
    const store::stream_bounds& bounds,
    bool is_trimmed
) {
    const bool is_foreign = !wanted.epoch.empty() && wanted.epoch != bounds.epoch;
    if (!is_foreign && !is_trimmed) return std::nullopt;
    const auto reason = is_foreign ? store::verdict::foreign : store::verdict::trimmed;
    request.shard.counters.gap_told(reason_of(reason));
    return gap_signal{wanted.stream, reason, bounds};
}

} // namespace streamld::api
