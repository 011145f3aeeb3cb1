#pragma once
// The letters, digits and spaces of ASCII, whatever the locale, and what header values are made of
// (RFC 9110, 5.6). Pure; any thread.

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace streamld {

constexpr char lower_case(char c) noexcept {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

[[nodiscard]] inline std::string lower_case(std::string_view text) {
    std::string lower{text};
    for (char& c : lower)
        c = lower_case(c);
    return lower;
}

/// Inlining reduces a comparison with a literal to a few instructions, unless only the case
/// differs.
[[nodiscard, gnu::always_inline]] constexpr bool
equals_ignoring_case(std::string_view one, std::string_view other) noexcept {
    if (one.size() != other.size()) return false;
    if (std::char_traits<char>::compare(one.data(), other.data(), other.size()) == 0) return true;
    return std::equal(one.begin(), one.end(), other.begin(), [](char a, char b) {
        return a == b || lower_case(a) == lower_case(b);
    });
}

constexpr bool is_letter_or_digit(char c) noexcept {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/// True if each character is a letter, a digit or one of `marks`, and for the empty text.
constexpr bool is_alphanumeric_or(std::string_view marks, std::string_view text) noexcept {
    return std::all_of(text.begin(), text.end(), [marks](char c) {
        return is_letter_or_digit(c) || marks.find(c) != std::string_view::npos;
    });
}

constexpr bool is_ascii(char c) noexcept {
    return static_cast<unsigned char>(c) < 0x80;
}

constexpr bool is_control(char c) noexcept {
    return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
}

/// Of a hexadecimal digit; -1 for any other character.
constexpr int hex_value(char c) noexcept {
    if (c >= '0' && c <= '9') return c - '0';
    c = lower_case(c);
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

constexpr bool is_lower_hex(std::string_view text) noexcept {
    return text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// Returns nothing unless the whole text is a number that fits the type. Leading zeros are
/// accepted; spaces and a plus sign are not.
template <class Integer>
[[nodiscard]] std::optional<Integer> parse_integer(std::string_view text, int base = 10) noexcept {
    Integer value = 0;
    const auto result = std::from_chars(text.data(), text.data() + text.size(), value, base);
    if (result.ec != std::errc{} || result.ptr != text.data() + text.size()) return std::nullopt;
    return value;
}

/// What the names of headers, cookies and media types are (RFC 9110, 5.6.2).
constexpr bool is_token(std::string_view text) noexcept {
    return !text.empty() && is_alphanumeric_or("!#$%&'*+-.^_`|~", text);
}

constexpr bool is_space_or_tab(char c) noexcept {
    return c == ' ' || c == '\t';
}

/// Removes spaces and tabs from both ends.
[[nodiscard]] constexpr std::string_view trimmed(std::string_view text) noexcept {
    while (!text.empty() && is_space_or_tab(text.front()))
        text.remove_prefix(1);
    while (!text.empty() && is_space_or_tab(text.back()))
        text.remove_suffix(1);
    return text;
}

/// Removes the characters of `white` from both ends.
[[nodiscard]] constexpr std::string_view
trimmed(std::string_view text, std::string_view white) noexcept {
    text.remove_prefix(std::min(text.find_first_not_of(white), text.size()));
    return text.substr(0, text.find_last_not_of(white) + 1);
}

/// What stands before the first `mark` outside quotes, trimmed; takes both from `rest`.
constexpr std::string_view take_until(std::string_view& rest, char mark) noexcept {
    bool is_quoted = false;
    std::size_t end = 0;
    for (; end < rest.size() && (is_quoted || rest[end] != mark); ++end) {
        if (rest[end] == '"') is_quoted = !is_quoted;
        if (is_quoted && rest[end] == '\\') ++end;
    }
    const std::string_view taken = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    return trimmed(taken);
}

} // namespace streamld
