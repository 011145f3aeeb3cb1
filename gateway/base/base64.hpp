#pragma once
// Base64 and base64url (RFC 4648, sections 4 and 5), on top of the codec in
// store/common/encoding.hpp. Pure functions; any thread.

#include <optional>
#include <string>
#include <string_view>

namespace streamld {

void append_base64(std::string& out, std::string_view bytes);

/// Writes no padding, as JWTs require.
void append_base64url(std::string& out, std::string_view bytes);

/// Accepts only what append_base64url() writes, so that a token has exactly one spelling. It
/// rejects padding, the standard alphabet, and unused bits that are not zero.
[[nodiscard]] std::optional<std::string> decode_base64url(std::string_view text);

} // namespace streamld
