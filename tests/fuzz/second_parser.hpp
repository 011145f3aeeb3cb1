// Boost.JSON as the judge of what the product reads and writes as JSON. Main thread.
#pragma once

#include <boost/json/value.hpp>

#include <optional>
#include <string_view>

namespace streamld::fuzz {

/// By the grammar of RFC 8259, which allows escaped lone surrogates and exponents of any size.
[[nodiscard]] bool is_json(std::string_view text, std::size_t depth_max = 128);

/// Nothing where it is no JSON, or has one of those two, for which Boost has no value.
[[nodiscard]] std::optional<boost::json::value> value_of(std::string_view text);

/// Is `text` a way to write `value`?
[[nodiscard]] bool spells(std::string_view text, const boost::json::value& value);

} // namespace streamld::fuzz
