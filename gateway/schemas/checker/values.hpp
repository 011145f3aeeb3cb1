#pragma once
// Compares, measures and prints the JSON values that parse_json() returns. Pure; any thread.

#include <boost/json/value.hpp>

#include <compare>
#include <string>
#include <string_view>

namespace streamld::schemas {

using json = boost::json::value;

[[nodiscard]] bool is_integer(const json& value);

/// Exact for all integers of 64 bits, signed or unsigned.
[[nodiscard]] std::partial_ordering compare_numbers(const json& left, const json& right);

/// Exact for integers. Otherwise it allows for rounding, so that 19.99 is a multiple of 0.01.
[[nodiscard]] bool is_multiple_of(const json& number, const json& divisor);

/// Returns a text that is the same for two values exactly if they are equal.
[[nodiscard]] std::string canonical_form(const json& value);

/// The approximate size in memory, in bytes.
[[nodiscard]] std::size_t memory_size(const json& value);

/// The value as JSON, shortened for a message.
[[nodiscard]] std::string excerpt(const json& value);

/// A slash and the escaped name, as in a JSON pointer.
[[nodiscard]] std::string pointer_segment(std::string_view name);

} // namespace streamld::schemas
