#include "schemas/checker/values.hpp"

#include "store/event.hpp"
#include "store/json_text.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>
#include <stdexcept>

namespace streamld::schemas {

namespace {

constexpr std::size_t shown_bytes_max = 120;

void normalise(boost::json::value& value) {
    if (auto* const items = value.if_array()) {
        for (auto& item : *items)
            normalise(item);
    } else if (auto* const members = value.if_object()) {
        for (auto& member : *members)
            normalise(member.value());
    } else if (auto* const text = value.if_string()) {
        std::ranges::replace(*text, '\0', nul_stand_in);
    } else if (value.is_double() || value.is_uint64()) {
        const auto number = value.to_number<double>();
        if (std::abs(number) < 0x1p63 && number == std::trunc(number))
            value = static_cast<std::int64_t>(number);
        else
            value = number;
    }
}

} // namespace

boost::json::value read_value(std::string_view json, boost::json::storage_ptr memory) {
    boost::json::parse_options options;
    options.max_depth = store::json_depth_max;
    boost::system::error_code failed;
    auto value = boost::json::parse(json, failed, std::move(memory), options);
    if (failed) {
        const auto check = store::check_json(json, store::json_depth_max);
        const std::string why =
            check ? failed.message() : check.fault + (" at byte " + std::to_string(check.at));
        throw std::invalid_argument("cannot be read as JSON: " + why);
    }
    normalise(value);
    return value;
}

void append_identity(std::string& out, const boost::json::value& value) {
    if (const auto* const items = value.if_array()) {
        out += '[';
        for (const auto& item : *items)
            append_identity(out, item);
    } else if (const auto* const members = value.if_object()) {
        std::map<std::string_view, const boost::json::value*> sorted;
        for (const auto& member : *members)
            sorted[member.key()] = &member.value();
        out += '{';
        for (const auto& [name, member] : sorted) {
            out.append(std::to_string(name.size())).append(":").append(name);
            append_identity(out, *member);
        }
    } else {
        out += boost::json::serialize(value);
    }
    out += ';';
}

std::size_t bulk_of(const boost::json::value& value) {
    std::size_t bytes = sizeof value;
    if (const auto* const text = value.if_string()) bytes += text->size();
    if (const auto* const items = value.if_array())
        for (const auto& item : *items)
            bytes += bulk_of(item);
    if (const auto* const members = value.if_object())
        for (const auto& member : *members)
            bytes += member.key().size() + bulk_of(member.value());
    return bytes;
}

std::string shown(const boost::json::value& value) {
    if (const auto* const number = value.if_double()) { // Boost.JSON would write 1.5E0.
        std::array<char, 32> digits{};
        return {digits.data(), std::to_chars(digits.begin(), digits.end(), *number).ptr};
    }
    const std::string whole = boost::json::serialize(value);
    std::string text = whole.substr(0, shown_bytes_max);
    while (!store::is_utf8(text))
        text.pop_back();
    return text.size() < whole.size() ? text + "..." : text;
}

std::string pointer_step(std::string_view name) {
    std::string step = "/";
    for (const char c : name)
        step += c == '~' ? "~0" : c == '/' ? "~1" : std::string_view(&c, 1);
    return step;
}

} // namespace streamld::schemas
