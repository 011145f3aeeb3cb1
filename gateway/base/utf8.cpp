#include "base/utf8.hpp"

#include "base/ascii.hpp"

#include <boost/locale/utf.hpp>

#include <algorithm>
#include <array>

namespace streamld {

std::size_t utf8_character_size(std::string_view text) noexcept {
    namespace utf = boost::locale::utf;
    const auto* end = text.begin();
    const utf::code_point code = utf::utf_traits<char>::decode(end, text.end());
    return code == utf::illegal || code == utf::incomplete
               ? 0
               : static_cast<std::size_t>(end - text.begin());
}

std::size_t incomplete_utf8_size(std::string_view text) noexcept {
    if (text.empty() || is_ascii(text.back())) return 0;
    std::size_t size = 1;
    while (size < std::min<std::size_t>(3, text.size()) &&
           is_utf8_continuation(text[text.size() - size]))
        ++size;
    // If any continuation bytes complete the character, then the lowest or the highest do.
    for (const char filler : {'\x80', '\xbf'}) {
        std::array<char, 4> padded{filler, filler, filler, filler};
        text.copy(padded.data(), size, text.size() - size);
        if (utf8_character_size({padded.data(), padded.size()}) > size) return size;
    }
    return 0;
}

std::size_t count_code_points(std::string_view text) noexcept {
    return text.size() -
           static_cast<std::size_t>(std::ranges::count_if(text, is_utf8_continuation));
}

std::string_view truncate_utf8(std::string_view text, std::size_t bytes_max) noexcept {
    while (bytes_max > 0 && bytes_max < text.size() && is_utf8_continuation(text[bytes_max]))
        --bytes_max;
    return text.substr(0, bytes_max);
}

std::string replace_invalid_utf8(std::string_view bytes) {
    std::string text;
    while (!bytes.empty()) {
        const auto size = utf8_character_size(bytes);
        const bool is_character = size > 0;
        text += is_character ? bytes.substr(0, size) : "\xEF\xBF\xBD";
        bytes.remove_prefix(is_character ? size : 1);
    }
    return text;
}

} // namespace streamld
