#include "hub/gap.hpp"

#include "base/json_string.hpp"
#include "encoding/frame.hpp"

namespace streamld {

gap_reason reason_of(const gap_signal& gap) noexcept {
    return reason_of(gap.reason);
}

gap_reason reason_of(store::verdict why) noexcept {
    switch (why) {
    case store::verdict::ahead:
        return gap_reason::ahead;
    case store::verdict::foreign:
        return gap_reason::epoch;
    case store::verdict::trimmed:
    case store::verdict::resolvable:
        break;
    }
    return gap_reason::trimmed;
}

std::string gap_json(const gap_signal& gap, std::string_view ref_json, bool is_jsonld) {
    std::string out;
    json_object object{out};
    if (is_jsonld) object.text("@context", jsonld_context_url());
    object.text("@type", "GapSignal").text("stream", gap.stream);
    if (const auto oldest = gap.bounds.oldest_available())
        object.number("oldestAvailable", *oldest);
    object.number("head", gap.bounds.head);
    if (!gap.bounds.epoch.empty()) object.text("epoch", gap.bounds.epoch);
    object.text("reason", name_of(reason_of(gap)));
    if (gap.is_deleted) object.boolean("deleted", true);
    if (!ref_json.empty()) object.raw("ref", ref_json);
    object.close();
    return out;
}

std::string pattern_gap_json(
    std::string_view pattern, store::verdict why, std::string_view ref_json, bool is_jsonld
) {
    std::string out;
    json_object object{out};
    if (is_jsonld) object.text("@context", jsonld_context_url());
    object.text("@type", "GapSignal")
        .text("match", pattern)
        .text("reason", name_of(reason_of(why)));
    if (!ref_json.empty()) object.raw("ref", ref_json);
    object.close();
    return out;
}

std::string end_json(
    std::string_view stream,
    offset_t head,
    bool is_abandoned,
    std::string_view ref_json,
    bool is_jsonld
) {
    std::string out;
    json_object object{out};
    if (is_jsonld) object.text("@context", jsonld_context_url());
    object.text("@type", "StreamEnded").text("stream", stream).number("cursor", head);
    if (is_abandoned) object.text("reason", "abandoned");
    if (!ref_json.empty()) object.raw("ref", ref_json);
    object.close();
    return out;
}

} // namespace streamld
