#include "auth/json_object.hpp"

#include "base/json_string.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include <cstddef>
#include <utility>

namespace streamld::auth {

namespace {

std::size_t count_members(const boost::json::value& json) {
    std::size_t count = 0;
    if (const auto* object = json.if_object()) {
        count = object->size();
        for (const auto& member : *object)
            count += count_members(member.value());
    } else if (const auto* list = json.if_array()) {
        for (const auto& element : *list)
            count += count_members(element);
    }
    return count;
}

/// Outside of strings. `text` is valid JSON.
std::size_t count_colons(std::string_view text) {
    std::size_t count = 0;
    for (std::size_t at = 0; at < text.size();) {
        if (text[at] == ':') ++count;
        at = text[at] == '"' ? end_of_json_string(text, at) : at + 1;
    }
    return count;
}

} // namespace

std::optional<boost::json::value> parse_strictly(std::string_view text) {
    boost::system::error_code fault;
    boost::json::value json = boost::json::parse(text, fault);
    if (fault) return std::nullopt;
    // Each member has its colon, but of two with one name only the last is kept.
    if (count_members(json) != count_colons(text)) return std::nullopt;
    return std::optional<boost::json::value>(std::in_place, std::move(json));
}

std::optional<boost::json::object> parse_object(std::string_view text) {
    auto json = parse_strictly(text);
    if (!json || !json->is_object()) return std::nullopt;
    return std::move(json->get_object());
}

} // namespace streamld::auth
