#include "base/printable.hpp"

#include "base/utf8.hpp"

#include <boost/locale/utf.hpp>

#include <algorithm>
#include <cstddef>

namespace streamld {

namespace {

/// DEL, C1, the line and paragraph separators, and Unicode's Bidi_Control property.
bool needs_unicode_escape(char32_t code) noexcept {
    return (code >= 0x7f && code <= 0x9f) || code == 0x61c || code == 0x200e || code == 0x200f ||
           (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

void append_hex_escape(std::string& out, std::string_view prefix, char32_t code, int digits) {
    out += prefix;
    for (int shift = 4 * (digits - 1); shift >= 0; shift -= 4)
        out += "0123456789abcdef"[code >> shift & 0xfU];
}

/// Appends the first character of `text`, escaped if necessary. Returns the bytes consumed.
std::size_t append_character(std::string& out, std::string_view text) {
    const auto first = static_cast<unsigned char>(text.front());
    const std::size_t size = utf8_character_size(text);
    if (size == 0 || first < 0x20) {
        append_hex_escape(out, "\\x", first, 2);
        return 1;
    }
    const std::string_view character = text.substr(0, size);
    const auto* next = character.begin();
    const char32_t code = boost::locale::utf::utf_traits<char>::decode_valid(next);
    if (needs_unicode_escape(code))
        append_hex_escape(out, "\\u", code, 4);
    else
        out += character;
    return size;
}

} // namespace

std::string printable(std::string_view text, std::string_view allowed) {
    const auto is_safe_ascii = [allowed](char c) {
        return (c >= ' ' && c <= '~') || allowed.find(c) != std::string_view::npos;
    };
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const auto safe =
            static_cast<std::size_t>(std::ranges::find_if_not(text, is_safe_ascii) - text.begin());
        out += text.substr(0, safe);
        text.remove_prefix(safe);
        if (!text.empty()) text.remove_prefix(append_character(out, text));
    }
    return out;
}

} // namespace streamld
