#pragma once
// For whoever mistyped a command, an option or a setting.

#include <span>
#include <string>
#include <string_view>

namespace streamld::app {

/// The known word that takes the fewest changes of letters; empty where even that takes many.
[[nodiscard]] std::string nearest_word(std::string_view typed, std::span<const std::string> known);

/// "; did you mean --listen?", or nothing where `nearest` is empty.
[[nodiscard]] std::string did_you_mean(const std::string& nearest);

} // namespace streamld::app
