#pragma once
// JSON values as the checker holds them. Pure; any thread.

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

namespace streamld::schemas {

/// Stands for U+0000 in strings, at which valijson 1.0 would end them. UTF-8 has no such byte.
inline constexpr char nul_stand_in = '\xFF';

/// Whole numbers become int64 where they fit, so that 1.0 is an integer, and all others double.
/// Throws std::invalid_argument.
[[nodiscard]] boost::json::value
read_value(std::string_view json, boost::json::storage_ptr memory = {});

/// Appends a text that is the same for equal values only.
void append_identity(std::string& out, const boost::json::value& value);

/// About how many bytes it holds.
[[nodiscard]] std::size_t bulk_of(const boost::json::value& value);

/// For a message: as JSON, shortened.
[[nodiscard]] std::string shown(const boost::json::value& value);

/// A slash and the name, as in a JSON pointer.
[[nodiscard]] std::string pointer_step(std::string_view name);

} // namespace streamld::schemas
