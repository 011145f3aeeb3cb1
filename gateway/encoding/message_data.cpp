#include "encoding/message_data.hpp"

#include "base/ascii.hpp"
#include "encoding/json_members.hpp"

#include <cstddef>
#include <utility>

namespace streamld {

namespace {

constexpr std::string_view json_white_space = " \t\r\n";

/// JSON allows half of a surrogate pair in a string, but UTF-8 cannot represent it.
std::string replace_lone_surrogates(std::string literal) {
    constexpr std::size_t escape_bytes = 6;
    constexpr unsigned high = 0xD800;
    constexpr unsigned low = 0xDC00;
    const auto is_surrogate = [&literal](std::size_t at, unsigned half) {
        const auto escape = std::string_view(literal).substr(at, escape_bytes);
        return escape.starts_with("\\u") &&
               (parse_integer<unsigned>(escape.substr(2), 16).value_or(0) & 0xFC00U) == half;
    };
    for (auto at = literal.find('\\'); at != std::string::npos; at = literal.find('\\', at + 2)) {
        if (is_surrogate(at, high) && is_surrogate(at + escape_bytes, low))
            at += escape_bytes;
        else if (is_surrogate(at, high) || is_surrogate(at, low))
            literal.replace(at, escape_bytes, "\\ufffd");
    }
    return literal;
}

} // namespace

std::string verbatim_payload(std::string_view json) {
    std::string payload(json);
    if (json.starts_with('"') || trimmed(json, json_white_space).size() != json.size())
        payload += verbatim_mark;
    return payload;
}

std::string_view including_verbatim_mark(std::string_view object, std::string_view value) {
    const auto start = static_cast<std::size_t>(value.data() - object.data());
    object = object.substr(0, object.find_first_not_of(json_white_space, start + value.size()));
    return object.ends_with(verbatim_mark) ? object.substr(object.rfind(':', start) + 1) : value;
}

std::string message_data(std::string_view json) {
    if (json.ends_with(verbatim_mark)) return std::string(without_verbatim_mark(json));
    std::string value(trimmed(json, json_white_space));
    if (!value.starts_with('"')) return value;
    value = replace_lone_surrogates(std::move(value));
    return string_value(value).value_or(value);
}

} // namespace streamld
