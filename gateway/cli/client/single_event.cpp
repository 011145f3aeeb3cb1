#include "cli/client/single_event.hpp"

#include "api/http/negotiation.hpp"
#include "encoding/json_members.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace streamld::app {

namespace {

/// The gateway assigns these members, so a copy ignores them.
constexpr std::array<std::string_view, 5> assigned_members{
    "@type", "streamId", "sequence", "createdAt", "createdAtMs"};

/// Empty unless `text` is a JSON object.
std::vector<json_member> members_if_object(std::string_view text) {
    const auto check = store::check_json(text, store::json_depth_max + 1);
    if (!check || !check.is_object) return {};
    return read_members(text).value_or(std::vector<json_member>{});
}

/// An envelope carries a payload that is not JSON as base64.
std::optional<std::string> decode_payload(std::string_view raw, std::string_view content_type) {
    if (store::is_json_type(content_type)) return std::string{raw};
    for (const json_member& member : members_if_object(raw))
        if (member.name == "@value")
            return store::from_base64(string_value(member.raw).value_or(""));
    return std::nullopt;
}

/// Returns false if the member is unknown or has an invalid value.
bool read_envelope_member(const json_member& member, single_event& event) {
    if (member.name == "payload") {
        event.payload = member.raw;
        return true;
    }
    if (member.name == "key" || member.name == "contentType") {
        std::string& text = member.name == "key" ? event.key : event.content_type;
        text = string_value(member.raw).value_or("");
        return !text.empty() && store::is_plain_utf8(text);
    }
    if (member.name == "isSnapshot" || member.name == "deleted") {
        (member.name == "deleted" ? event.is_tombstone : event.is_snapshot) = member.raw == "true";
        return member.raw == "true" || member.raw == "false";
    }
    return std::ranges::find(assigned_members, member.name) != assigned_members.end();
}

} // namespace

std::optional<single_event> single_event_in(std::string_view envelope) {
    // Most lines have neither member, and are not parsed.
    if (envelope.find(R"("deleted")") == std::string_view::npos &&
        envelope.find(R"("contentType")") == std::string_view::npos)
        return std::nullopt;
    single_event event;
    for (const json_member& member : members_if_object(envelope))
        if (!read_envelope_member(member, event)) return std::nullopt;
    if (event.is_tombstone) {
        event.payload.clear();
        return event;
    }
    // The gateway would split an NDJSON payload into several events.
    if (event.content_type.empty() || api::is_ndjson(event.content_type)) return std::nullopt;
    auto payload = decode_payload(event.payload, event.content_type);
    if (!payload) return std::nullopt;
    event.payload = std::move(*payload);
    return event;
}

} // namespace streamld::app
