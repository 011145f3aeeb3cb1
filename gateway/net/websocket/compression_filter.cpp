#include "net/websocket/compression_filter.hpp"

#include <algorithm>

namespace streamld::net {

void compression_filter::apply(std::span<char> input) noexcept {
    while (!input.empty()) {
        const auto byte = static_cast<std::uint8_t>(input.front());
        std::size_t consumed = 1;
        if (next_ == field::opcode) {
            input.front() = static_cast<char>(rewrite_opcode(byte));
            next_ = field::length;
        } else if (next_ == field::rest_of_frame) {
            consumed = std::min<std::uint64_t>(length_, input.size());
            length_ -= consumed;
            if (length_ == 0) next_ = field::opcode;
        } else {
            read_length(byte);
        }
        input = input.subspan(consumed);
    }
}

std::uint8_t compression_filter::rewrite_opcode(std::uint8_t byte) noexcept {
    constexpr std::uint8_t fin = 0x80, compressed = 0x40, binary = 0x02, text = 0x01;
    if ((byte & ~(fin | compressed)) == binary)
        has_seen_binary_ = true;
    else if ((byte & ~fin) == (compressed | text) && !has_seen_binary_)
        ++compressed_texts_;
    else
        return byte;
    return (byte & fin) | binary;
}

// See RFC 6455, 5.2.
void compression_filter::read_length(std::uint8_t byte) noexcept {
    constexpr int masking_key_bytes = 4;
    if (next_ == field::extended_length) {
        length_ = length_ << 8 | byte;
        --missing_length_bytes_;
    } else if (const int length = byte & 0x7f; length < 126) {
        length_ = length;
    } else {
        missing_length_bytes_ = length == 126 ? 2 : 8;
        next_ = field::extended_length;
    }
    if (missing_length_bytes_ > 0) return;
    length_ += masking_key_bytes;
    next_ = field::rest_of_frame;
}

bool compression_filter::pop_compressed_text() noexcept {
    if (compressed_texts_ == 0) return false;
    --compressed_texts_;
    return true;
}

} // namespace streamld::net
