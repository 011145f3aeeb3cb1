#pragma once
// Parses schemas and payloads so that equal numbers have equal representations. A whole number is
// an int64 or a uint64 if it fits, however it is written: 1.0 and 1e0 are the integer 1. Every
// other number is the nearest double. Pure; any thread.

#include <boost/json/value.hpp>

#include <string_view>

namespace streamld::schemas {

/// Throws std::invalid_argument.
[[nodiscard]] boost::json::value
parse_json(std::string_view text, boost::json::storage_ptr memory = {});

} // namespace streamld::schemas
