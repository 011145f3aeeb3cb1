#pragma once
// Text as it stands in URLs (RFC 3986, 2.1) and in forms. Any thread.

#include <optional>
#include <string>
#include <string_view>

namespace streamld {

/// Decodes once; empty where it is malformed. `plus_is_space` for queries and forms.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space);

/// Decodes a field of a form. As in browsers, a `%` that starts no escape stands for itself.
[[nodiscard]] std::string form_decode(std::string_view text);

/// For URLs that we write: everything but unreserved characters is encoded.
[[nodiscard]] std::string percent_encode(std::string_view text);

/// Encodes only the given characters, which should include `%`.
[[nodiscard]] std::string percent_encode_only(std::string_view text, std::string_view characters);

/// application/x-www-form-urlencoded: a space is a plus.
[[nodiscard]] std::string form_encode(std::string_view text);

/// For the value of a header: only `"`, `%` and what cannot stand there are encoded.
[[nodiscard]] std::string header_encode(std::string_view text);

} // namespace streamld
