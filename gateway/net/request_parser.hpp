#pragma once
// Parses the syntax of a request head with Beast, without copying it. head_parser.hpp adds the
// rules that Beast lacks. Pure; any thread.

#include "net/refusal.hpp"
#include "net/request.hpp"

#include <optional>
#include <string_view>

namespace streamld::net {

/// Sets the method, target, version, headers and content length of `out`. The views point into
/// `head`, which must end with its first empty line.
[[nodiscard]] std::optional<refusal> parse_request(std::string_view head, request& out);

[[nodiscard]] refusal ambiguous_length();

} // namespace streamld::net
