#include "base/text_file.hpp"

#include "store/common/file_kind.hpp"

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string_view>
#include <system_error>

namespace streamld {

namespace {

constexpr std::uintmax_t text_file_bytes_max = std::uintmax_t{64} << 20;

} // namespace

std::string with_line_feeds(std::string text) {
    for (std::size_t at = 0; (at = text.find('\r', at)) != std::string::npos; ++at)
        if (text[at + 1] != '\n') text[at] = '\n';
    return text;
}

std::string read_key_file(const std::string& path) {
    // Read again on SIGHUP, so it cannot be a pipe.
    std::error_code fault;
    if (!std::filesystem::is_regular_file(path, fault))
        throw std::invalid_argument(fault ? fault.message() : "it is not a regular file");
    if (std::filesystem::file_size(path, fault) > text_file_bytes_max)
        throw std::invalid_argument("the file is larger than 64 MiB");
    errno = 0;
    std::ifstream file{path, std::ios::binary};
    std::string text{std::istreambuf_iterator<char>{file}, {}};
    if (!file) throw std::invalid_argument(std::generic_category().message(errno));
    if (store::classify_file(text).is == store::file_kind::utf16)
        throw std::invalid_argument("the file is UTF-16 or contains NUL bytes; save it as UTF-8");
    return std::string{without_byte_order_mark(text)};
}

std::string read_text_file(const std::string& path) {
    return with_line_feeds(read_key_file(path));
}

} // namespace streamld
