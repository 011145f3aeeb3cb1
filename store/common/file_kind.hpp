#pragma once
// Decides whether a body or file is text, from its first bytes. Text may have invalid bytes, as a
// log in a legacy encoding does. If a prefix is not text, no longer input is. Pure; any thread.

#include <cstddef>
#include <string_view>

namespace streamld::store {

/// classify_file() reads no more than this.
inline constexpr std::size_t file_kind_bytes = 256;

struct file_kind {
    enum { text, utf16, compressed, binary } is = text;

    std::string_view decompressor = {}; // A command that prints the content of a compressed file.
};

[[nodiscard]] file_kind classify_file(std::string_view start) noexcept;

} // namespace streamld::store
