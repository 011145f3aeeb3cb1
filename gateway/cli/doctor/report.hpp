#pragma once
// What `streamld doctor` prints: for people, or as JSON for programs. Pure; any thread.

#include "cli/doctor/finding.hpp"

#include <span>
#include <string>
#include <string_view>

namespace streamld::app::doctor {

/// A line for each finding, and below a fault the lines that mend it.
[[nodiscard]] std::string text_report(std::span<const finding> findings, bool has_colours);

/// {"url","proxy"?,"findings":[{"check","verdict","text","cures"?:[{"program","place","lines"}]}]}
[[nodiscard]] std::string
json_report(std::string_view url, std::string_view proxy, std::span<const finding> findings);

} // namespace streamld::app::doctor
