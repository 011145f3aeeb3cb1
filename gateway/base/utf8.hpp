#pragma once
// Measures, truncates and repairs UTF-8 text. Pure functions; any thread.

#include <cstddef>
#include <string>
#include <string_view>

namespace streamld {

constexpr bool is_utf8_continuation(char byte) noexcept {
    return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

/// The size of the first character in bytes, or 0 if it is not valid.
[[nodiscard]] std::size_t utf8_character_size(std::string_view text) noexcept;

/// The number of bytes at the end that start a valid character without completing it, from 0 to 3.
[[nodiscard]] std::size_t incomplete_utf8_size(std::string_view text) noexcept;

[[nodiscard]] std::size_t count_code_points(std::string_view text) noexcept;

/// The longest prefix of at most `bytes_max` bytes that does not split a character.
[[nodiscard]] std::string_view truncate_utf8(std::string_view text, std::size_t bytes_max) noexcept;

/// Replaces each byte that is not part of a UTF-8 character with U+FFFD.
[[nodiscard]] std::string replace_invalid_utf8(std::string_view bytes);

} // namespace streamld
