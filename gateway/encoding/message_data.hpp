#pragma once
// The data of an SSE message as a JSON payload, and back (format=raw in docs/reference/sse.md).
// `data: "a"` and `data: a` have the same JSON value, so the first is stored with a mark: trailing
// white space that says "the data is this JSON text itself". Pure functions, for any thread.

#include <string>
#include <string_view>

namespace streamld {

/// Stored payloads contain this, so it must never change.
inline constexpr std::string_view verbatim_mark = "\t \t";

constexpr std::string_view without_verbatim_mark(std::string_view json) noexcept {
    if (json.ends_with(verbatim_mark)) json.remove_suffix(verbatim_mark.size());
    return json;
}

/// The payload for data that is valid JSON. It has the mark only if message_data() needs it.
[[nodiscard]] std::string verbatim_payload(std::string_view json);

/// `value` is a view of a member's value in the JSON text `object`. If the mark follows it, the
/// result includes the white space around the value.
[[nodiscard]] std::string_view
including_verbatim_mark(std::string_view object, std::string_view value);

/// The text of a string that has no mark, and otherwise the JSON text. `json` must be valid.
[[nodiscard]] std::string message_data(std::string_view json);

} // namespace streamld
