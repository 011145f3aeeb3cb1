#include "hub/common/signal.hpp"

#include "encoding/frame.hpp"

#include <array>

namespace streamld {

namespace {

struct signal_name {
    std::string_view json_type;
    std::string_view sse_event;
};

/// In the order of signal_kind.
constexpr auto signal_names = std::to_array<signal_name>({
    {"Position", "position"},
    {"CaughtUp", "position"},
    {"Staleness", "staleness"},
    {"Staleness", "staleness"},
    {"GapSignal", "gap"},
    {"StreamEnded", "end"},
    {"Heartbeat", "heartbeat"},
    {"Disconnect", "disconnect"},
});
static_assert(signal_names.size() == static_cast<std::size_t>(signal_kind::disconnect) + 1);

void add_gap_members(json_object& object, const read_signal& gap) {
    const store::stream_bounds& bounds = gap.bounds;
    if (const auto oldest = bounds.oldest_available()) object.number("oldestAvailable", *oldest);
    if (!gap.stream.empty()) object.number("head", bounds.head);
    if (!bounds.epoch.empty()) object.text("epoch", bounds.epoch);
    object.text("reason", name_of(reason_of(gap.reason)));
    if (gap.is_deleted) object.boolean("deleted", true);
}

} // namespace

read_signal stream_gap(std::string stream, store::verdict reason, store::stream_bounds bounds) {
    read_signal gap{signal_kind::gap, std::move(stream), 0, std::move(bounds)};
    gap.reason = reason;
    gap.is_deleted = !gap.bounds.exists && gap.bounds.head > 0;
    return gap;
}

read_signal pattern_gap(std::string pattern, store::verdict reason) {
    return {.kind = signal_kind::gap, .pattern = std::move(pattern), .reason = reason};
}

gap_reason reason_of(store::verdict why) noexcept {
    if (why == store::verdict::ahead) return gap_reason::ahead;
    return why == store::verdict::foreign ? gap_reason::epoch : gap_reason::trimmed;
}

json_object begin_signal(std::string& out, const read_signal& signal, bool is_jsonld) {
    const signal_kind kind = signal.kind;
    json_object object(out);
    if (is_jsonld) object.text("@context", jsonld_context_url());
    object.text("@type", signal_names.at(static_cast<std::size_t>(kind)).json_type);
    if (!signal.stream.empty()) object.text("stream", signal.stream);
    if (!signal.pattern.empty()) object.text("match", signal.pattern);
    if (!signal.position.empty()) object.text("position", signal.position);

    if (kind == signal_kind::gap)
        add_gap_members(object, signal);
    else if (kind == signal_kind::stale || kind == signal_kind::repaired)
        object.boolean("stale", kind == signal_kind::stale);
    else if (!signal.stream.empty())
        object.number("cursor", signal.cursor);
    if (kind == signal_kind::ended && signal.bounds.is_abandoned)
        object.text("reason", "abandoned");
    return object;
}

std::string signal_json(const read_signal& signal, bool is_jsonld, std::string_view ref_json) {
    std::string json;
    json_object object = begin_signal(json, signal, is_jsonld);
    if (!ref_json.empty()) object.raw("ref", ref_json);
    object.close();
    return json;
}

std::string_view sse_event_name(signal_kind kind) noexcept {
    return signal_names.at(static_cast<std::size_t>(kind)).sse_event;
}

std::string sse_signal(signal_kind kind, std::string_view id_line, std::string_view json) {
    std::string message = "event: ";
    message.append(sse_event_name(kind)).append("\n").append(id_line);
    message.append("data: ").append(json).append("\n\n");
    return message;
}

} // namespace streamld
