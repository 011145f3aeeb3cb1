#include "base/base64.hpp"

#include "store/common/encoding.hpp"

namespace streamld {

namespace {

/// Converts between the standard and the URL-safe alphabet, in either direction.
std::string swap_alphabet(std::string text) {
    for (char& c : text)
        c = c == '+' ? '-' : c == '-' ? '+' : c == '/' ? '_' : c == '_' ? '/' : c;
    return text;
}

} // namespace

void append_base64(std::string& out, std::string_view bytes) {
    out += store::to_base64(bytes);
}

void append_base64url(std::string& out, std::string_view bytes) {
    const auto text = swap_alphabet(store::to_base64(bytes));
    out.append(text, 0, text.find('='));
}

std::optional<std::string> decode_base64url(std::string_view text) {
    if (text.ends_with('=')) return std::nullopt;
    auto padded = swap_alphabet(std::string{text});
    padded.resize((text.size() + 3) / 4 * 4, '=');
    auto bytes = store::from_base64(padded);
    // Only the last group can have unused bits.
    if (!bytes || !padded.ends_with(store::to_base64(bytes->substr(bytes->size() / 3 * 3))))
        return std::nullopt;
    return bytes;
}

} // namespace streamld
