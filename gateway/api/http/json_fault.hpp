#pragma once
// Why a text is not the JSON that it should be, and what mends it. Shells, editors and libraries
// spoil JSON in a few ways that people meet again and again; each is named here. Only asked after
// store::check_json has found a fault, so it may be slow. Pure.

#include "store/common/json_text.hpp"

#include <string>
#include <string_view>

namespace streamld::api {

/// True if the text begins like a JSON object, array or string.
[[nodiscard]] bool begins_like_json(std::string_view text);

/// Returns the cause and its remedy if the input is not text, and otherwise null.
[[nodiscard]] const char* describe_non_text(std::string_view start);

/// "expected a member's name at byte 7; a comma stands before the end: leave it out". `text` is
/// what `check` is of.
[[nodiscard]] std::string describe_fault(std::string_view text, const store::json_check& check);

/// The same for a line of NDJSON. Its advice never changes the content type of the request.
[[nodiscard]] std::string
describe_line_error(std::string_view line, const store::json_check& check);

} // namespace streamld::api
