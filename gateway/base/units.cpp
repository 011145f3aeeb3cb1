#include "base/units.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <span>

namespace streamld {

namespace {

using std::chrono::milliseconds;

constexpr std::int64_t overflowed = std::numeric_limits<std::int64_t>::max();

struct unit {
    std::int64_t factor;
    std::string_view names; // Separated by spaces. The first name is the one that is printed.
    bool is_printed = true;
};

// Both tables are in descending order. A single letter is binary, as in nginx and Docker.
constexpr std::array<unit, 9> size_units{{
    {std::int64_t{1} << 40, "TiB Ti T", false},
    {1'000'000'000'000, "TB", false},
    {1 << 30, "GiB Gi G"},
    {1'000'000'000, "GB"},
    {1 << 20, "MiB Mi M"},
    {1'000'000, "MB"},
    {1 << 10, "KiB Ki K"},
    {1000, "KB"},
    {1, "B byte bytes"},
}};

constexpr std::array<unit, 6> duration_units{{
    {604'800'000, "w week weeks", false},
    {86'400'000, "d day days"},
    {3'600'000, "h hr hrs hour hours"},
    {60'000, "m min mins minute minutes"},
    {1000, "s sec secs second seconds"},
    {1, "ms msec millisecond milliseconds"},
}};

const unit* find_unit(std::span<const unit> units, std::string_view name) noexcept {
    for (const unit& candidate : units)
        for (std::string_view names = candidate.names; !names.empty();)
            if (equals_ignoring_case(take_until(names, ' '), name)) return &candidate;
    return nullptr;
}

/// A decimal number and the unit after it, such as "1.5 GB".
struct quantity {
    std::string_view integer;
    std::string_view fraction;
    std::string_view unit_name;
};

std::string_view take_prefix(std::string_view& text, std::size_t length) noexcept {
    const std::string_view prefix = text.substr(0, length);
    text.remove_prefix(prefix.size());
    return prefix;
}

/// Removes one quantity from the start of the text.
std::optional<quantity> take_quantity(std::string_view& text) noexcept {
    constexpr std::string_view digits = "0123456789";
    quantity result;
    result.integer = take_prefix(text, text.find_first_not_of(digits));
    if (text.starts_with('.')) {
        text.remove_prefix(1);
        result.fraction = take_prefix(text, text.find_first_not_of(digits));
        if (result.fraction.empty()) return std::nullopt;
    } else if (result.integer.empty()) {
        return std::nullopt;
    }
    result.unit_name = trimmed(take_prefix(text, text.find_first_of(digits)));
    return result;
}

/// Computes value * factor + addend for non-negative numbers, or `overflowed`.
std::int64_t multiply_add(std::int64_t value, std::int64_t factor, std::int64_t addend) noexcept {
    return value > (overflowed - addend) / factor ? overflowed : value * factor + addend;
}

struct scaled_value {
    std::int64_t value; // Rounded down.
    bool is_exact;
};

/// Multiplies digit by digit, because floating point would make 1.001KB less than 1001 bytes.
scaled_value scale(const quantity& number, std::int64_t factor) noexcept {
    std::int64_t fraction = 0;
    bool is_exact = true;
    for (auto digit = number.fraction.rbegin(); digit != number.fraction.rend(); ++digit) {
        fraction += (*digit - '0') * factor;
        is_exact = is_exact && fraction % 10 == 0;
        fraction /= 10;
    }
    std::int64_t integer = 0;
    for (const char digit : number.integer)
        integer = multiply_add(integer, 10, digit - '0');
    return {multiply_add(integer, factor, fraction), is_exact};
}

std::string format_in_largest_unit(std::int64_t value, std::span<const unit> units) {
    const auto largest = std::ranges::find_if(units, [value](const unit& candidate) {
        return candidate.is_printed && value % candidate.factor == 0;
    });
    std::string_view names = largest->names;
    return std::to_string(value / largest->factor).append(take_until(names, ' '));
}

} // namespace

std::optional<double> parse_number(std::string_view text) noexcept {
    double value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
    if (error != std::errc() || end != text.end() || !std::isfinite(value)) return std::nullopt;
    return value;
}

std::optional<std::int64_t> parse_size(std::string_view text) noexcept {
    text = trimmed(text);
    const auto number = take_quantity(text);
    if (!number || !text.empty()) return std::nullopt;
    const unit* const found =
        find_unit(size_units, number->unit_name.empty() ? "B" : number->unit_name);
    if (found == nullptr || (found->factor == 1 && !number->fraction.empty())) return std::nullopt;
    const std::int64_t bytes = scale(*number, found->factor).value;
    if (bytes == overflowed) return std::nullopt;
    return bytes;
}

std::optional<milliseconds> parse_clamped_duration(std::string_view text) noexcept {
    text = trimmed(text);
    if (text.empty()) return std::nullopt;
    std::int64_t total = 0;
    std::int64_t previous_factor = overflowed;
    while (!text.empty()) {
        const auto number = take_quantity(text);
        // "6M" may mean six months. Reading it as minutes would make retention delete too much.
        if (!number || number->unit_name == "M") return std::nullopt;
        const unit* const found = find_unit(duration_units, number->unit_name);
        if (found == nullptr || found->factor >= previous_factor) return std::nullopt;
        previous_factor = found->factor;
        const scaled_value part = scale(*number, found->factor);
        if (!part.is_exact) return std::nullopt;
        total = multiply_add(total, 1, part.value);
    }
    return milliseconds{total};
}

std::optional<milliseconds> parse_duration(std::string_view text) noexcept {
    const auto duration = parse_clamped_duration(text);
    if (duration == milliseconds::max()) return std::nullopt;
    return duration;
}

std::string format_size(std::int64_t bytes) {
    return bytes == 0 ? "0B" : format_in_largest_unit(bytes, size_units);
}

std::string format_duration(milliseconds duration) {
    return duration.count() == 0 ? "0s" : format_in_largest_unit(duration.count(), duration_units);
}

std::string size_error(std::string_view text, std::string_view range) {
    return "must be a size " + std::string(range) + ", not '" + std::string(text) +
           "'; the units are B, KB, MB, GB, TB (powers of 1000) and KiB, MiB, GiB, TiB or K, M, G, "
           "T (powers of 1024)";
}

std::string duration_error(std::string_view text, std::string_view range) {
    return "must be a duration " + std::string(range) + ", not '" + std::string(text) +
           "'; the units are ms, s, m, h, d and w, as in 90s or 1h30m";
}

} // namespace streamld
