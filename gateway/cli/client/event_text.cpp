#include "cli/client/event_text.hpp"

#include "api/http/parameters.hpp"
#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "base/utc_time.hpp"
#include "encoding/json_members.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <stdexcept>

namespace streamld::app {

namespace {

constexpr int envelope_depth_max = 80; // A payload's 64, and what is around it.
constexpr std::string_view type_member = R"("@type":"EventEnvelope",)"; // Only on event streams.

struct envelope_members {
    std::vector<json_member> all;

    [[nodiscard]] std::string_view raw(std::string_view name) const {
        const auto found = std::ranges::find(all, name, &json_member::name);
        return found == all.end() ? std::string_view{} : found->raw;
    }

    [[nodiscard]] std::string text(std::string_view name) const {
        return string_value(raw(name)).value_or(std::string{});
    }
};

envelope_members members_of(std::string_view envelope) {
    const auto check = store::check_json(envelope, envelope_depth_max);
    if (!check || !check.is_object)
        throw std::runtime_error("the gateway sent an event that is not valid JSON");
    auto read = read_members(envelope);
    if (!read) throw std::runtime_error("the gateway sent an event that is not valid JSON");
    return {std::move(*read)};
}

/// As it was published: what is not JSON travels as base64.
std::string payload_of(const envelope_members& event) {
    const std::string_view raw = event.raw("payload");
    const std::string type = event.text("contentType");
    if (type.empty() || store::is_json_type(type)) return std::string{raw};
    const envelope_members wrapped = members_of(raw);
    return store::from_base64(wrapped.text("@value")).value_or(std::string{});
}

/// A terminal obeys control characters, and JSON may hold those from U+0080 to U+009F.
std::string for_people(const std::string& payload, const std::string& type) {
    const std::string_view text = trimmed(payload, " \t\r\n");
    if (store::is_plain_utf8(text)) return std::string{text};
    return "(" + std::to_string(payload.size()) + " bytes of " +
           (type.empty() ? "JSON with control characters" : type) + ")";
}

std::string number_and_time(const envelope_members& event, std::int64_t sequence, bool has_colour) {
    const std::string text = std::to_string(sequence) + "  " +
                             utc_time(api::parse_offset(event.raw("createdAt")).value_or(0));
    return has_colour ? "\x1b[2m" + text + "\x1b[0m" : text;
}

std::string line_for_people(const envelope_members& event) {
    const std::string key = event.text("key");
    std::string line = key.empty() ? "" : "  key=" + key;
    if (event.raw("isSnapshot") == "true") line += "  snapshot";
    if (event.raw("deleted") == "true") return line + "  tombstone";
    return line + "  " + for_people(payload_of(event), event.text("contentType"));
}

std::string without_type(std::string_view envelope) {
    std::string line{envelope};
    if (line.compare(1, type_member.size(), type_member) == 0) line.erase(1, type_member.size());
    return line;
}

} // namespace

event_format read_format(const invocation& call) {
    const std::string name = call.text("format");
    if (name == "json" || (name.empty() && call.has("json"))) return event_format::json;
    if (name == "payload") return event_format::payload;
    if (name != "text" && !name.empty())
        throw usage_error("--format must be text, json or payload, not '" + name + "'");
    return event_format::text;
}

event_line describe_event(std::string_view envelope, event_format format, bool has_colour) {
    const envelope_members event = members_of(envelope);
    event_line line;
    line.stream = event.text("streamId");
    line.sequence = api::parse_offset(event.raw("sequence")).value_or(0);
    switch (format) {
    case event_format::text:
        line.text.prefix = number_and_time(event, line.sequence, has_colour);
        line.text.text = printable(line_for_people(event));
        break;
    case event_format::json:
        line.text.text = without_type(envelope);
        break;
    case event_format::payload:
        line.text.text = payload_of(event);
        break;
    }
    line.text.text += '\n';
    return line;
}

} // namespace streamld::app
