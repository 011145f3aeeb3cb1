#pragma once
// A moment as people and programs write it. Any thread.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace streamld {

/// Milliseconds since 1970.
[[nodiscard]] inline std::int64_t present_moment() noexcept {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
}

/// Milliseconds since 1970 of one of these:
///   2026-01-31T12:00:00.250+01:00  RFC 3339; without an offset it is UTC, and the seconds or the
///                                  whole time may be left out. A space is taken for the `+` that
///                                  a query turns into one.
///   -15m, 15m                      a duration (base/units.hpp) before `now`
///   1769857200                     seconds from 10^8 on, milliseconds from 10^11 on
/// What lies before 1970 is 0. Nothing where it is none of them.
[[nodiscard]] std::optional<std::int64_t>
parse_moment(std::string_view text, std::int64_t now) noexcept;

/// Only the first of those forms. A time before 1970 is negative.
[[nodiscard]] std::optional<std::int64_t> parse_date_time(std::string_view text) noexcept;

} // namespace streamld
