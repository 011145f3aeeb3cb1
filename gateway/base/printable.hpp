#pragma once
// Makes untrusted text safe to show in a terminal or a log. All output for people goes through this
// function. Pure; any thread.

#include <string>
#include <string_view>

namespace streamld {

/// The characters that lay out multi-line output.
constexpr std::string_view layout_characters = "\n\t";

/// Escapes C0 controls and invalid UTF-8 as `\xNN`. Escapes DEL, C1 controls, bidirectional
/// controls and the Unicode line separators as `\uNNNN`, so one line of JSON keeps its value. The
/// ASCII characters in `allowed` are not escaped.
[[nodiscard]] std::string printable(std::string_view text, std::string_view allowed = {});

} // namespace streamld
