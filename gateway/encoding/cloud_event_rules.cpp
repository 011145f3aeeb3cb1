#include "encoding/cloud_event_rules.hpp"

#include "base/ascii.hpp"
#include "base/moment.hpp"
#include "base/percent_encoding.hpp"
#include "store/common/encoding.hpp"

#include <algorithm>
#include <arpa/inet.h>

namespace streamld {

namespace {

bool is_absolute_uri(std::string_view text) {
    const auto colon = text.find(':');
    if (colon == std::string_view::npos || text.find_first_not_of("?#", colon + 1) != colon + 1)
        return false;
    const char first = lower_case(text.front());
    return first >= 'a' && first <= 'z' && is_alphanumeric_or("+-.", text.substr(0, colon)) &&
           is_uri_reference(text);
}

/// RFC 3339, without the other forms that parse_moment() accepts.
bool is_timestamp(std::string_view text) {
    const auto moment = parse_moment(text, 0);
    if (!moment || text.size() < 20 || lower_case(text[10]) != 't' || text[16] != ':') return false;
    if (text[4] != '-' || text[7] != '-') return false;
    const bool is_leap_second = text[17] == '6';
    if (is_leap_second && *moment / 1000 % 86'400 != 0) return false;
    const auto zone = text.substr(std::min(text.find_first_not_of(".0123456789", 19), text.size()));
    const bool is_offset = zone.size() == 6 && (zone[0] == '+' || zone[0] == '-') && zone[3] == ':';
    return zone == "Z" || zone == "z" || is_offset;
}

bool is_filled(std::string_view text) {
    return !text.empty();
}

struct member_rule {
    std::string_view name;
    bool (*fits)(std::string_view);
    std::string_view wanted = "a non-empty string";
};

constexpr member_rule member_rules[] = {
    {"specversion", [](std::string_view text) { return text == "1.0"; }, "\"1.0\""},
    {"id", is_filled},
    {"source", is_uri_reference, "a URI reference such as /shop/orders"},
    {"type", is_filled},
    {"subject", is_filled},
    {"datacontenttype", is_filled},
    {"dataschema", is_absolute_uri, "an absolute URI"},
    {"time", is_timestamp, "a time such as 2026-01-31T08:00:00Z"},
    {"schemaurl",
     [](std::string_view) { return false; },
     "renamed to `dataschema` in CloudEvents 1.0"},
    {"data_base64",
     [](std::string_view text) { return store::from_base64(text).has_value(); },
     "base64"},
};

/// What the member must be; empty if it is.
std::string_view unmet_rule(const json_member& member) {
    if (member.name == "data") return {};
    const auto text = string_value(member.raw);
    for (const member_rule& rule : member_rules)
        if (rule.name == member.name) return text && rule.fits(*text) ? "" : rule.wanted;
    if (!is_attribute_name(member.name)) return "named with lowercase letters and digits only";
    const bool is_integer = member.raw.size() <= 20 &&
                            member.raw.find_first_not_of("-0123456789") == std::string_view::npos;
    if (text || is_integer || member.raw == "true" || member.raw == "false") return {};
    return "a string, an integer, true or false";
}

std::string broken_rule(const cloud_event& event) {
    for (const std::string name : {"specversion", "id", "source", "type"})
        if (event.raw(name).empty()) return '`' + name + "` is missing";
    for (const json_member& member : event.members)
        if (const auto wanted = unmet_rule(member); !wanted.empty())
            return '`' + percent_encode(member.name.substr(0, 64)) + "` must be " +
                   std::string(wanted);
    if (!event.raw("data").empty() && !event.raw("data_base64").empty())
        return "it has both `data` and `data_base64`";
    return {};
}

} // namespace

std::string_view cloud_event::raw(std::string_view name) const noexcept {
    for (const json_member& member : members)
        if (member.name == name) return member.raw;
    return {};
}

std::string cloud_event::text(std::string_view name) const {
    return string_value(raw(name)).value_or("");
}

cloud_event read_cloud_event(std::string_view json) {
    if (!trimmed(json, " \t\r\n").starts_with('{')) return {{}, "it is not a JSON object"};
    auto members = read_members(json);
    if (!members) return {{}, "a field appears more than once"};
    std::erase_if(*members, [](const json_member& member) {
        // Azure Event Grid sends "#", or "#" and a version, for an event without a schema.
        if (member.name == "dataschema" && member.raw.starts_with("\"#")) return true;
        return member.raw == "null" && member.name != "data";
    });
    cloud_event event{std::move(*members), {}};
    event.fault = broken_rule(event);
    return event;
}

std::vector<std::string_view> read_cloud_batch(std::string_view json, std::size_t count_max) {
    if (!trimmed(json, " \t\r\n").starts_with('[')) return {};
    return read_elements(json, count_max);
}

bool is_attribute_name(std::string_view name) noexcept {
    return !name.empty() && name != "data" && std::ranges::all_of(name, [](char c) {
        return is_letter_or_digit(c) && c == lower_case(c);
    });
}

bool is_uri_reference(std::string_view text) {
    std::string rest(text);
    // Brackets stand only around a host that is an IPv6 address.
    const auto open = rest.find("//[");
    const auto close = rest.find(']', open);
    if (close != std::string::npos && open == rest.find_first_of("/?#")) {
        const auto host = rest.substr(open + 3, close - open - 3);
        ::in6_addr address{};
        if (::inet_pton(AF_INET6, host.c_str(), &address) != 1) return false;
        rest.erase(close, 1).erase(open + 2, 1);
    }
    return !rest.empty() && is_alphanumeric_or("-._~:/?#@!$&'()*+,;=%", rest) &&
           std::ranges::count(rest, '#') <= 1 && percent_decode(rest, false);
}

bool declares_json(std::string_view content_type) {
    const auto essence = lower_case(take_until(content_type, ';'));
    return essence.empty() || essence.ends_with("/json") || essence.ends_with("+json");
}

} // namespace streamld
