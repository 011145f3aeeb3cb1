#include "api/publish/form.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "base/text_file.hpp"
#include "store/event.hpp"

#include <map>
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

bool is_lone_payload(std::string_view text) {
    return text.starts_with("payload=") && text.find('&') == std::string_view::npos;
}

/// The rule is strict, so that damaged JSON and other text are not mistaken for a form.
bool is_form(std::string_view text) {
    if (is_lone_payload(text) || text.ends_with('&')) return false;
    bool has_value = false;
    for (std::string_view rest = text; !rest.empty();) {
        const query_pair field = take_query_pair(rest);
        if (!field.has_value || field.name.empty() || !is_alphanumeric_or("_.-[]+%", field.name) ||
            !percent_decode(field.name, true))
            return false;
        // The padding of Base64 does not count.
        has_value |= field.value.find_first_not_of('=') != std::string_view::npos;
    }
    return has_value && text.find_first_of("\r\n") == std::string_view::npos;
}

/// Returns the fields in the order in which their names first appear.
std::vector<form_field> read_form_fields(std::string_view text, std::size_t bytes_max) {
    std::vector<form_field> fields;
    std::map<std::string, std::size_t> indexes;
    for (std::size_t bytes = 0; !text.empty();) {
        const query_pair pair = take_query_pair(text);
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
            throw problem_with_input(
                kind::unsupported_media_type,
                "the form field ",
                quote_input(pair.name),
                " is not valid UTF-8; it may be Latin-1, so set the sender's encoding to UTF-8"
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

} // namespace

std::string form_to_payload(std::string body, std::size_t bytes_max) {
    // A form that was saved as a file can have a byte-order mark, and white space at its end.
    const std::string_view text = trimmed(without_byte_order_mark(body), " \t\r\n");
    if (is_form(text)) {
        body = form_to_object(text, bytes_max);
    } else if (std::string_view field = body; is_lone_payload(field)) {
        if (auto payload = percent_decode(take_query_pair(field).value, true))
            body = std::move(*payload);
    }
    check_payload_size(body.size(), bytes_max);
    return body;
}

} // namespace streamld::api
