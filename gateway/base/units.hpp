#pragma once
// Sizes (2MB, 512k) and durations (90s, 1h30m) as people write them. Settings, retention rules and
// command options all use these parsers; docs/operations/configuration.md describes the syntax.
// Pure functions; any thread.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld {

/// Returns nothing unless the whole text is a finite decimal number.
[[nodiscard]] std::optional<double> parse_number(std::string_view text) noexcept;

/// Returns nothing if the text is not a size or the size overflows. Rounds down to whole bytes.
[[nodiscard]] std::optional<std::int64_t> parse_size(std::string_view text) noexcept;

/// Returns nothing if the text is not a whole number of milliseconds or the duration overflows.
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_duration(std::string_view text
) noexcept;

/// Like parse_duration(), but an overflow results in milliseconds::max().
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_clamped_duration(std::string_view text
) noexcept;

/// These use the largest unit that represents the value exactly, so parsing restores the value.
[[nodiscard]] std::string format_size(std::int64_t bytes);
[[nodiscard]] std::string format_duration(std::chrono::milliseconds duration);

/// The error for a rejected text, to follow the name of a setting: "must be a size from 1B to
/// 16MiB, not 'x'; the units are ...". `range` is the part "from 1B to 16MiB".
[[nodiscard]] std::string size_error(std::string_view text, std::string_view range);
[[nodiscard]] std::string duration_error(std::string_view text, std::string_view range);

} // namespace streamld
