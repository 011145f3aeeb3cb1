#include "net/shared_chunks.hpp"

#include <array>
#include <charconv>
#include <string>

namespace streamld::net {

namespace {

std::string size_line_of(std::size_t bytes) {
    std::array<char, 2 * sizeof bytes> digits;
    const auto written = std::to_chars(digits.begin(), digits.end(), bytes, 16);
    return std::string(digits.begin(), written.ptr) + "\r\n";
}

} // namespace

piece shared_chunks::whole(const piece& text) {
    const bool is_same = text.bytes.data() == text_.data() && text.bytes.size() == text_.size() &&
                         !owner_.owner_before(text.owner) && !text.owner.owner_before(owner_);
    if (!is_same) {
        std::string chunk = size_line_of(text.bytes.size());
        chunk.reserve(chunk.size() + text.bytes.size() + end_of_chunk.size());
        chunk += text.bytes;
        chunk += end_of_chunk;
        whole_ = make_piece(std::move(chunk));
        text_ = text.bytes;
        owner_ = text.owner;
    }
    return whole_;
}

piece shared_chunks::size_line(std::size_t bytes) {
    if (bytes != bytes_) {
        size_line_ = make_piece(size_line_of(bytes));
        bytes_ = bytes;
    }
    return size_line_;
}

} // namespace streamld::net
