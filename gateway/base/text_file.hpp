#pragma once
// Text as people save it, and a whole file of the operator's: settings, tokens, keys. Any thread;
// blocks while it reads.

#include <string>
#include <string_view>

namespace streamld {

/// Windows programs put one before the text that they save.
[[nodiscard]] constexpr std::string_view without_byte_order_mark(std::string_view text) noexcept {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    return text.starts_with(mark) ? text.substr(mark.size()) : text;
}

/// Replaces each CR that ends a line by itself with LF. CRLF is kept.
[[nodiscard]] std::string with_line_feeds(std::string text);

/// The file without a byte-order mark, and otherwise unchanged, because a key may be binary. Throws
/// std::invalid_argument with the cause, which does not name the file: it is missing, unreadable,
/// not a regular file, too large, or UTF-16.
[[nodiscard]] std::string read_key_file(const std::string& path);

/// Like read_key_file(), but every line ends with LF or CRLF.
[[nodiscard]] std::string read_text_file(const std::string& path);

} // namespace streamld
