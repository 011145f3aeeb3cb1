#pragma once
// Finds the command, option or setting that a user meant by an unknown name. The name may be
// mistyped, or it may be the term that other programs use. Pure; any thread.

#include <span>
#include <string>
#include <string_view>

namespace streamld::app {

/// Returns one of `known`, or an empty string. Names of options have no leading dashes.
[[nodiscard]] std::string suggest_name(std::string_view typed, std::span<const std::string> known);

} // namespace streamld::app
