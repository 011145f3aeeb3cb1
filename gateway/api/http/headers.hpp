#pragma once
// What a request's headers say, where more than one handler asks. Pure; any thread.

#include "net/request.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

/// A header that may stand once. Throws problem.
[[nodiscard]] std::optional<std::string_view>
single_header(const net::request& head, std::string_view name);

/// All headers with this name as one comma-separated list. Empty if there are none.
[[nodiscard]] std::string joined_header(const net::request& head, std::string_view name);

} // namespace streamld::api
