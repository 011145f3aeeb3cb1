#pragma once
// The gateway's only parser of times, for payloads, parameters and settings. The formats are in
// docs/reference/events.md. The chart's timeOf() follows the same rules, and both are tested with
// tests/fixtures/times.json. Any thread.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace streamld {

constexpr std::int64_t year_0_ms = -62'167'219'200'000;

/// Milliseconds since 1970.
[[nodiscard]] inline std::int64_t present_moment() noexcept {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
}

/// Converts a date with an optional time and zone, or a Unix time, to milliseconds since 1970.
[[nodiscard]] std::optional<std::int64_t> parse_time(std::string_view text);

/// Parses a parameter, which is a time or a duration before `now`, such as -15m or 15m. A small
/// number is rejected as a mistake. The result is never less than `earliest`.
[[nodiscard]] std::optional<std::int64_t>
parse_moment(std::string_view text, std::int64_t now, std::int64_t earliest = 0);

} // namespace streamld
