#include "schemas/checker/values.hpp"

#include "base/utf8.hpp"

#include <boost/json/serialize.hpp>

#include <array>
#include <charconv>
#include <cmath>
#include <map>

namespace streamld::schemas {

namespace {

constexpr std::size_t excerpt_bytes_max = 120;

std::uint64_t magnitude_of(const json& integer) {
    if (integer.is_uint64()) return integer.get_uint64();
    const auto bits = static_cast<std::uint64_t>(integer.get_int64());
    return integer.get_int64() < 0 ? 0 - bits : bits;
}

void append_canonical(std::string& out, const json& value) {
    if (const auto* const items = value.if_array()) {
        out += '[';
        for (const auto& item : *items)
            append_canonical(out, item);
    } else if (const auto* const members = value.if_object()) {
        std::map<std::string_view, const json*> sorted;
        for (const auto& member : *members)
            sorted[member.key()] = &member.value();
        out += '{';
        for (const auto& [name, member] : sorted) {
            out.append(std::to_string(name.size())).append(":").append(name);
            append_canonical(out, *member);
        }
    } else {
        out += boost::json::serialize(value);
    }
    out += ';';
}

} // namespace

bool is_integer(const json& value) {
    return value.is_double() ? value.get_double() == std::trunc(value.get_double())
                             : value.is_number();
}

std::partial_ordering compare_numbers(const json& left, const json& right) {
    const auto rounded = left.to_number<double>();
    const auto order = rounded <=> right.to_number<double>();
    if (std::is_neq(order) || (left.is_double() && right.is_double())) return order;
    // Both round to the same double, so they have the same sign. If only one is stored as a double,
    // it lies just outside the range of the integers.
    const json& first = rounded < 0 ? right : left;
    const json& second = rounded < 0 ? left : right;
    if (first.is_double() || second.is_double()) return first.is_double() <=> second.is_double();
    return magnitude_of(first) <=> magnitude_of(second);
}

bool is_multiple_of(const json& number, const json& divisor) {
    if (!number.is_double() && !divisor.is_double())
        return magnitude_of(number) % magnitude_of(divisor) == 0;
    const double quotient = number.to_number<double>() / divisor.to_number<double>();
    return std::abs(quotient - std::round(quotient)) <= std::abs(quotient) * 1e-15;
}

std::string canonical_form(const json& value) {
    std::string form;
    append_canonical(form, value);
    return form;
}

std::size_t memory_size(const json& value) {
    std::size_t bytes = sizeof value;
    if (const auto* const text = value.if_string()) bytes += text->size();
    if (const auto* const items = value.if_array())
        for (const auto& item : *items)
            bytes += memory_size(item);
    if (const auto* const members = value.if_object())
        for (const auto& member : *members)
            bytes += member.key().size() + memory_size(member.value());
    return bytes;
}

std::string excerpt(const json& value) {
    if (const auto* const number = value.if_double()) { // Boost.JSON would write 1.5E0.
        std::array<char, 32> digits{};
        return {digits.data(), std::to_chars(digits.begin(), digits.end(), *number).ptr};
    }
    const std::string whole = boost::json::serialize(value);
    const std::string text{truncate_utf8(whole, excerpt_bytes_max)};
    return text.size() < whole.size() ? text + "..." : text;
}

std::string pointer_segment(std::string_view name) {
    std::string segment = "/";
    for (const char c : name)
        segment += c == '~' ? "~0" : c == '/' ? "~1" : std::string_view(&c, 1);
    return segment;
}

} // namespace streamld::schemas
