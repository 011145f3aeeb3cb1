#pragma once
// The credential that a request shows, and where it stands (docs/reference/authentication.md). On
// the session's coroutine.

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

struct exchange;

struct credential {
    enum class place { nowhere, header, query, ticket, cookie };

    place stands_in = place::nowhere;
    std::string text; // The token or ticket.
};

/// A value of the raw query, which handlers get to see later. Throws problem if it stands there
/// twice.
[[nodiscard]] std::optional<std::string>
find_in_query(std::string_view query, std::string_view name);

/// Throws problem if there are several. A cookie is sent by itself, so it counts only where there
/// is nothing else, and where the browser says that a page of ours, or of an origin that was listed
/// by name, has asked.
[[nodiscard]] credential find_credential(const exchange& request);

/// Is the answer for one caller, though a cache could not tell: by a credential in the URL, or a
/// cookie? Whether it is valid does not matter. Never throws.
[[nodiscard]] bool is_for_one_caller(const exchange& request);

} // namespace streamld::api
