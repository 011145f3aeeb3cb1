#include "api/publish/form.hpp"

#include "api/http/json_fault.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "base/text_file.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr std::size_t form_names_max = 1000;

struct form_field {
    std::string name;
    std::string values; // JSON strings, separated by commas.
    bool is_repeated = false;
};

void check_payload_size(std::size_t bytes, std::size_t bytes_max) {
    if (bytes <= bytes_max) return;
    throw problem(
        kind::payload_too_large,
        "the payload exceeds the limit of " + std::to_string(bytes_max) + " bytes"
    );
}

/// A lower bound, by which an oversized field is refused before it is copied.
std::size_t decoded_bytes_min(std::string_view text) {
    const auto escapes = static_cast<std::size_t>(std::ranges::count(text, '%'));
    return text.size() - 2 * std::min(escapes, text.size() / 3);
}

/// These marks are the ones that some encoder leaves as they are. Lists have names like `[0].id`.
bool is_form_name(std::string_view name, bool is_first) {
    if (!is_alphanumeric_or("_.-~!*'()[]+%", name)) return false;
    const auto decoded = percent_decode(name, true);
    if (!decoded || !is_first || !begins_like_json(*decoded)) return decoded.has_value();
    const std::size_t end = decoded->find(']');
    return decoded->starts_with('[') && end != std::string::npos &&
           is_alphanumeric_or("_", std::string_view(*decoded).substr(1, end - 1));
}

/// True if the `=` after the text completes a group of four Base64 characters.
bool needs_padding(std::string_view text) {
    const std::string decoded = percent_decode(text, false).value_or("");
    const auto start = std::find_if_not(decoded.rbegin(), decoded.rend(), [](char c) {
        return is_letter_or_digit(c) || std::string_view("+/-_").find(c) != std::string_view::npos;
    });
    return (start - decoded.rbegin()) % 4 == 3;
}

/// An encoder escapes each `=` of a value. Scripts do not, so this asks whether one follows a name.
bool contains_field(std::string_view value, bool is_last) {
    const std::size_t first = value.find('=');
    if (first == std::string_view::npos || store::check_json(value, store::json_depth_max))
        return false;
    // The first parameter of a URL has one reading, unless the next field can be its second.
    const std::size_t start = is_last && value.find('?') < first ? first + 1 : first;
    for (std::size_t at = start; (at = value.find('=', at)) != std::string_view::npos; ++at) {
        if (at == 0 || !is_alphanumeric_or("_])", value.substr(at - 1, 1))) continue;
        if (at + 1 == value.size() ? !needs_padding(value.substr(0, at)) : value[at + 1] != '=')
            return true;
    }
    return false;
}

/// An `&` can only be in a string, so JSON that it has cut has an open string or object.
bool is_cut_json(std::string_view value) {
    const auto is_open = [](std::string_view text, char opening, char closing) {
        return std::ranges::count(text, opening) > std::ranges::count(text, closing);
    };
    if (!begins_like_json(value) || store::check_json(value, store::json_depth_max)) return false;
    // After a tag such as [INFO], a quotation mark does not begin a string of JSON.
    const std::string_view start = value.substr(0, value.find('"'));
    if (start.find_first_of("]}") != std::string_view::npos && !is_open(start, '[', ']') &&
        !is_open(start, '{', '}'))
        return false;
    return std::ranges::count(value, '"') % 2 == 1 || is_open(value, '{', '}');
}

[[noreturn]] void refuse_field(const query_pair& field, const std::string& cause) {
    throw problem_with_input(
        kind::unsupported_media_type, "the form field ", quote_input(field.name), ' ' + cause
    );
}

/// Base64 with its padding looks like one field without a value.
bool is_padded_base64(std::string_view text) {
    const std::string_view digits = text.substr(0, text.find('='));
    const std::string_view padding = text.substr(digits.size());
    const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
    return padding == "==" ||
           (padding == "=" && text.size() % 4 == 0 && is_alphanumeric_or("+-_", digits) &&
            std::ranges::count_if(digits, is_capital) > 1);
}

/// Returns false if the text is something else, and throws if it is a form with two readings.
bool is_form(std::string_view text, std::size_t bytes_max) {
    // The command prompt of Windows passes single quotes on to curl.
    const bool is_quoted = text.starts_with('\'') && text.ends_with('\'');
    if (text.empty() || is_quoted || is_padded_base64(text)) return false;
    for (std::string_view rest = text; !rest.empty();) {
        const query_pair field = take_query_pair(rest);
        if (!field.has_value && field.name.empty()) continue;
        check_payload_size(
            decoded_bytes_min(field.name) + decoded_bytes_min(field.value), bytes_max
        );
        if (!field.has_value || !is_form_name(field.name, field.name.data() == text.data()))
            return false;
        if (!rest.empty() && is_cut_json(field.value))
            refuse_field(
                field,
                "has JSON that an & cuts off; percent-encode it, as curl --data-urlencode does, or "
                "send it with curl --json"
            );
        if (contains_field(field.value, rest.empty()))
            refuse_field(
                field,
                "seems to contain another field; separate fields with &, not with spaces or lines "
                "(curl -d removes line breaks), and write an = within a value as %3D"
            );
    }
    return true;
}

/// Returns the fields in the order in which their names first appear.
std::vector<form_field> read_form_fields(std::string_view text, std::size_t bytes_max) {
    std::vector<form_field> fields;
    std::map<std::string, std::size_t> indexes;
    for (std::size_t bytes = 0; !text.empty();) {
        const query_pair pair = take_query_pair(text);
        if (!pair.has_value) continue;
        const std::string name = form_decode(pair.name);
        const std::string value = form_decode(pair.value);
        const auto [place, is_new] = indexes.try_emplace(name, fields.size());
        bytes += (is_new ? name.size() : 0) + value.size() + 2;
        check_payload_size(bytes, bytes_max);
        if (indexes.size() > form_names_max)
            throw problem(
                kind::payload_too_large,
                "a form can have at most " + std::to_string(form_names_max) + " different names"
            );
        if (!store::is_utf8(name) || !store::is_utf8(value))
            refuse_field(
                pair, "is not valid UTF-8; it may be Latin-1, so set the sender's encoding to UTF-8"
            );
        if (is_new) fields.push_back({.name = name, .values = {}});
        form_field& field = fields[place->second];
        field.is_repeated = !is_new;
        if (!is_new) field.values += ',';
        append_json_string(field.values, value);
    }
    return fields;
}

std::string form_to_object(std::string_view text, std::size_t bytes_max) {
    std::string json;
    json_object object(json);
    for (const form_field& field : read_form_fields(text, bytes_max))
        object.raw(field.name, field.is_repeated ? '[' + field.values + ']' : field.values);
    object.close();
    return json;
}

/// Returns the value of a lone field `payload`, if it is or was meant to be JSON.
std::optional<std::string> read_lone_payload(std::string_view text, std::size_t bytes_max) {
    if (!text.starts_with("payload=") || text.find('&') != std::string_view::npos) return {};
    const std::string_view raw = take_query_pair(text).value;
    check_payload_size(decoded_bytes_min(raw), bytes_max);
    std::string value = form_decode(raw);
    const std::string_view json = without_byte_order_mark(value);
    if (!begins_like_json(json) && !store::check_json(json, store::json_depth_max)) return {};
    // A stray % shows that the JSON was not encoded, so decoding could change it.
    return percent_decode(raw, true) ? std::move(value) : std::string(raw);
}

} // namespace

std::string form_to_payload(std::string body, std::size_t bytes_max) {
    // A form that was saved as a file can have a byte-order mark, and white space at its end.
    const std::string_view text = trimmed(without_byte_order_mark(body), " \t\r\n&");
    if (auto payload = read_lone_payload(text, bytes_max))
        body = std::move(*payload);
    else if (text.find_first_of("\r\n") == std::string_view::npos && is_form(text, bytes_max))
        body = form_to_object(text, bytes_max);
    check_payload_size(body.size(), bytes_max);
    return body;
}

} // namespace streamld::api
