#include "auth/claims.hpp"

#include "base/ascii.hpp"
#include "base/split.hpp"
#include "base/utf8.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <span>

namespace streamld::auth {

namespace {

void append_words(std::string_view text, std::vector<std::string>& words) {
    while (!text.empty())
        words.emplace_back(take_part(text, ' '));
}

} // namespace

const boost::json::value* find_claim(const boost::json::object& claims, std::string_view name) {
    if (const auto* const claim = claims.if_contains(name)) return claim;
    for (auto dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
        const auto* const outer = claims.if_contains(name.substr(0, dot));
        if (outer == nullptr || !outer->is_object()) continue;
        if (const auto* const claim = find_claim(outer->get_object(), name.substr(dot + 1)))
            return claim;
    }
    return nullptr;
}

std::string_view string_claim(const boost::json::object& claims, std::string_view name) {
    const auto* const claim = claims.if_contains(name);
    if (claim == nullptr || !claim->is_string()) return {};
    return claim->get_string();
}

std::optional<std::vector<std::string>>
claim_values(const boost::json::object& claims, std::string_view name) {
    std::vector<std::string> values;
    const auto* const claim = find_claim(claims, name);
    if (claim == nullptr || claim->is_null()) return values;
    std::span<const boost::json::value> elements(claim, 1);
    if (const auto* const array = claim->if_array()) elements = {array->data(), array->size()};
    if (const auto* const object = claim->if_object()) {
        elements = {};
        for (const auto& [key, value] : *object)
            if (!value.is_null() && value != false) values.emplace_back(key);
    }
    for (const boost::json::value& element : elements) {
        if (element.is_int64() || element.is_uint64())
            values.push_back(boost::json::serialize(element));
        else if (!element.is_string())
            return std::nullopt;
        else if (name == "scope" || name == "scp")
            append_words(element.get_string(), values);
        else
            values.emplace_back(std::string_view(element.get_string()));
    }
    // No stream name has a control character, and `token explain` must not print one.
    std::erase_if(values, [](const std::string& value) {
        return value.empty() || std::ranges::any_of(value, is_control);
    });
    return values;
}

bool is_same_issuer(std::string_view one, std::string_view other) noexcept {
    if (one.ends_with('/')) one.remove_suffix(1);
    if (other.ends_with('/')) other.remove_suffix(1);
    return one == other;
}

std::string abbreviate(const boost::json::value& value) {
    constexpr std::size_t bytes_max = 120;
    std::string text = boost::json::serialize(value);
    if (text.size() <= bytes_max) return text;
    return std::string{truncate_utf8(text, bytes_max)} + "...";
}

} // namespace streamld::auth
