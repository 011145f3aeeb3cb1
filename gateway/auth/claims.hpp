#pragma once
// Looks up the claims of a JWT by the names that an operator writes in settings. Pure; any thread.

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// Returns null if the claim is absent. A dot in `name` selects a nested claim, unless a claim has
/// the dot in its own name, as in `https://app.example/roles`.
[[nodiscard]] const boost::json::value*
find_claim(const boost::json::object& claims, std::string_view name);

/// Returns an empty view if the top-level claim is absent or is not a string.
[[nodiscard]] std::string_view
string_claim(const boost::json::object& claims, std::string_view name);

/// Returns a string, an integer or an array of these as a list of strings, without those that are
/// empty or have control characters. An object gives the keys whose values are not false or null.
/// The list is empty for an absent or null claim. `scope` and `scp` are split at spaces (RFC 8693,
/// 4.2). Returns no list if the claim has another type.
[[nodiscard]] std::optional<std::vector<std::string>>
claim_values(const boost::json::object& claims, std::string_view name);

/// Compares two issuer URLs, ignoring a trailing slash, which does not affect discovery.
[[nodiscard]] bool is_same_issuer(std::string_view one, std::string_view other) noexcept;

/// Returns the value as JSON, shortened for a log line.
[[nodiscard]] std::string abbreviate(const boost::json::value& value);

} // namespace streamld::auth
