#pragma once
// Splits lists, queries and URLs into views of the original text. These functions do not validate,
// decode or allocate, so they suit the request path. Pure functions; any thread.

#include "base/ascii.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

namespace streamld {

/// Returns the text before the first `separator`, or all of it, and removes both from `rest`.
/// Unlike take_until(), it gives no special meaning to quotes or spaces.
constexpr std::string_view take_part(std::string_view& rest, char separator) noexcept {
    const auto part = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    return part;
}

/// The name and the value are still percent-encoded.
struct query_pair {
    std::string_view name;
    std::string_view value;
    bool has_value = false; // True for `a=`, false for `a`.
};

/// Removes the first pair from a query such as `a=b&c=d`. Empty pairs are not skipped.
constexpr query_pair take_query_pair(std::string_view& query) noexcept {
    const auto pair = take_part(query, '&');
    auto value = pair;
    const auto name = take_part(value, '=');
    return {name, value, name.size() < pair.size()};
}

struct url_parts {
    std::string_view scheme;
    std::string_view authority; // Everything up to the next slash.
    std::string_view path;      // The rest, starting with that slash.

    [[nodiscard]] constexpr bool is_http() const noexcept {
        return equals_ignoring_case(scheme, "http") || equals_ignoring_case(scheme, "https");
    }
};

/// Splits `scheme://authority/path`. Returns nothing if the text has no `://`. Unlike Boost.URL, it
/// accepts text outside RFC 3986, such as a host name that is not ASCII.
[[nodiscard]] constexpr std::optional<url_parts> split_url(std::string_view url) noexcept {
    const auto scheme_end = url.find("://");
    if (scheme_end == std::string_view::npos) return std::nullopt;
    const auto rest = url.substr(scheme_end + 3);
    const auto authority = rest.substr(0, rest.find('/'));
    return url_parts{url.substr(0, scheme_end), authority, rest.substr(authority.size())};
}

/// A slash after the authority counts as a path.
[[nodiscard]] constexpr bool has_url_path(std::string_view url) noexcept {
    const auto parts = split_url(url);
    return parts && !parts->path.empty();
}

} // namespace streamld
