#include "store/common/file_kind.hpp"

#include "store/common/json_text.hpp"

#include <bitset>
#include <utility>

namespace streamld::store {

namespace {

constexpr std::pair<std::string_view, std::string_view> compression_signatures[] = {
    {"\x1F\x8B", "gunzip -c"},
    {"\x28\xB5\x2F\xFD", "zstd -dc"},
    {"\3757zXZ", "xz -dc"},
    {"BZh", "bunzip2 -c"},
    {"PK\x03\x04", "unzip -p"},
    {"\x04\x22\x4D\x18", "lz4 -dc"},
    {"\x78\x01", "pigz -dc"}, // zlib, whose second byte depends on the level.
    {"\x78\x5E", "pigz -dc"},
    {"\x78\x9C", "pigz -dc"},
    {"\x78\xDA", "pigz -dc"},
};

/// A character that the end of the text may have cut off does not count.
std::size_t count_invalid_bytes(std::string_view text) noexcept {
    constexpr std::size_t character_bytes_max = 4;
    std::size_t count = 0;
    while (text.size() >= character_bytes_max) {
        std::size_t size = 1;
        while (size <= character_bytes_max && !is_utf8(text.substr(0, size)))
            ++size;
        if (size > character_bytes_max) ++count;
        text.remove_prefix(size > character_bytes_max ? 1 : size);
    }
    return count;
}

/// Counts the different control characters, except those that frame the messages of devices or
/// that programs send to a terminal.
std::size_t count_unusual_controls(std::string_view text) noexcept {
    std::bitset<' '> seen;
    for (const char each : text) {
        const auto byte = static_cast<unsigned char>(each);
        if (byte < ' ' && (byte == 0 || byte > '\x0F') && byte != '\x1B') seen[byte] = true;
    }
    return seen.count();
}

} // namespace

file_kind classify_file(std::string_view start) noexcept {
    start = start.substr(0, file_kind_bytes);
    const auto is_zero = [start](std::size_t at) { return at < start.size() && start[at] == '\0'; };
    // Without a byte-order mark, every other byte of most UTF-16 is zero.
    if (start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF") ||
        (is_zero(0) && is_zero(2)) || (is_zero(1) && is_zero(3)))
        return {file_kind::utf16};
    const std::size_t invalid = is_utf8(start) ? 0 : count_invalid_bytes(start);
    const std::size_t controls = count_unusual_controls(start);
    // Text can begin with some of the signatures, and most easily with this one.
    const std::size_t evidence_min = start.starts_with("x^") ? 3 : 1;
    for (const auto& [signature, decompressor] : compression_signatures)
        if (invalid + controls >= evidence_min && start.starts_with(signature))
            return {file_kind::compressed, decompressor};
    // A log can have binary output after its first line. Very short lines occur by chance.
    const std::string_view first_line = start.substr(0, start.find('\n', 3));
    if (is_utf8(first_line) && count_unusual_controls(first_line) == 0) return {};
    const bool has_zero_in_first_line = start.find('\0') < start.find('\n');
    const bool is_binary = is_zero(0) || is_zero(1) || (invalid > 0 && has_zero_in_first_line) ||
                           (invalid >= 3 && controls >= 2);
    return {is_binary ? file_kind::binary : file_kind::text};
}

} // namespace streamld::store
