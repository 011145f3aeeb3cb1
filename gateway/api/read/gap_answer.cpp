#include "api/read/gap_answer.hpp"

namespace streamld::api {

namespace {

net::response gap_response(std::string signal, bool is_jsonld) {
    net::response answer{409};
    answer.problem = "gap";
    answer.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    answer.set("Cache-Control", "no-store");
    answer.body = std::move(signal);
    return answer;
}

} // namespace

net::response gap_answer(const gap_signal& gap, bool is_jsonld) {
    return gap_response(gap_json(gap, {}, is_jsonld), is_jsonld);
}

net::response gap_answer(const pattern_request& asked, store::verdict why, bool is_jsonld) {
    return gap_response(pattern_gap_json(asked.names.text, why, {}, is_jsonld), is_jsonld);
}

net::response refuse_trimmed(
    const exchange& request,
    const std::string& stream,
    const store::stream_bounds& bounds,
    bool is_jsonld
) {
    request.shard.counters.gap_told(gap_reason::trimmed);
    return gap_answer(gap_signal{stream, store::verdict::trimmed, bounds}, is_jsonld);
}

std::optional<net::response> refuse_foreign_epoch(
    const exchange& request,
    const subscribe_request& asked,
    const store::stream_bounds& bounds,
    bool is_jsonld
) {
    if (asked.epoch.empty() || asked.epoch == bounds.epoch) return std::nullopt;
    const gap_signal gap{asked.stream, store::verdict::foreign, bounds};
    request.shard.counters.gap_told(reason_of(gap));
    return gap_answer(gap, is_jsonld);
}

} // namespace streamld::api
