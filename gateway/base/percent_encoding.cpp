#include "base/percent_encoding.hpp"

#include "base/ascii.hpp"
#include "base/char_set.hpp"

#include <algorithm>

namespace streamld {

namespace {

/// Letters, digits and the characters of `plain` stay as they are.
std::string encode_but(std::string_view plain, std::string_view text) {
    static constexpr char hex[] = "0123456789ABCDEF";
    std::string encoded;
    encoded.reserve(text.size());
    for (const char c : text) {
        if (is_letter_or_digit(c) || plain.find(c) != std::string_view::npos) {
            encoded += c;
            continue;
        }
        const auto byte = static_cast<unsigned char>(c);
        encoded += '%';
        encoded += hex[byte >> 4];
        encoded += hex[byte & 15];
    }
    return encoded;
}

} // namespace

std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space) {
    if (!plus_is_space && text.find('%') == std::string_view::npos)
        return std::make_optional<std::string>(text);
    std::string decoded;
    decoded.reserve(text.size());
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            decoded += plus_is_space && text[i] == '+' ? ' ' : text[i];
            continue;
        }
        if (i + 2 >= text.size()) return std::nullopt;
        const int high = hex_value(text[i + 1]);
        const int low = hex_value(text[i + 2]);
        if (high < 0 || low < 0) return std::nullopt;
        decoded += static_cast<char>(high * 16 + low);
        i += 2;
    }
    return decoded;
}

std::string form_decode(std::string_view text) {
    std::string decoded;
    while (!text.empty()) {
        const std::size_t size = text.front() == '%' ? 3 : std::min(text.find('%'), text.size());
        const auto part = percent_decode(text.substr(0, size), true);
        decoded += part.value_or("%");
        text.remove_prefix(part ? size : 1);
    }
    return decoded;
}

[[gnu::flatten]] std::string percent_encode(std::string_view text) {
    static constexpr std::string_view marks = "-._~";
    static constexpr char_set unreserved([](char c) { return is_alphanumeric_or(marks, {&c, 1}); });
    return unreserved.contains_all(text) ? std::string(text) : encode_but(marks, text);
}

std::string percent_encode_only(std::string_view text, std::string_view characters) {
    std::string encoded;
    for (const char c : text) {
        if (characters.find(c) == std::string_view::npos)
            encoded += c;
        else
            encoded += encode_but({}, {&c, 1});
    }
    return encoded;
}

std::string form_encode(std::string_view text) {
    std::string encoded = encode_but("-._* ", text);
    for (char& c : encoded)
        if (c == ' ') c = '+';
    return encoded;
}

std::string header_encode(std::string_view text) {
    constexpr std::string_view plain = " !#$&'()*+,-./:;<=>?@[\\]^_`{|}~";
    const bool has_outer_space = trimmed(text) != text;
    return encode_but(plain.substr(has_outer_space ? 1 : 0), text);
}

} // namespace streamld
