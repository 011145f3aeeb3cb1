#pragma once
// Splits a request head into its request line and headers in one pass (RFC 9112, 3 and 5). It
// accepts no bare line feed, folding or control character. head_parser.hpp interprets the result.
// Pure; any thread.

#include "net/refusal.hpp"
#include "net/request.hpp"

#include <optional>
#include <string_view>

namespace streamld::net {

/// Sets the method, target, version and headers of `out` as views into `head`, which must end with
/// its first empty line.
[[nodiscard]] std::optional<refusal> split_head(std::string_view head, request& out);

/// The refusal for a syntax error that needs no specific advice.
[[nodiscard]] refusal malformed_head(std::string_view reason);

} // namespace streamld::net
