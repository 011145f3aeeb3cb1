#pragma once
// Presents a client's compressed text messages to Beast as binary messages, so that zlib can
// inflate them. Beast's own inflater fails at a final DEFLATE block, which clients may send
// (RFC 7692, 7.2.3.4). The filter only skips from one frame to the next; Beast validates them.

#include <cstdint>
#include <span>

namespace streamld::net {

class compression_filter {
public:
    /// Rewrites the next bytes from the client in place. They can end anywhere in a frame.
    void apply(std::span<char> input) noexcept;

    /// Call this once for each binary message that Beast reports. Returns true if the client sent
    /// it as compressed text.
    [[nodiscard]] bool pop_compressed_text() noexcept;

private:
    enum class field : std::uint8_t { opcode, length, extended_length, rest_of_frame };

    [[nodiscard]] std::uint8_t rewrite_opcode(std::uint8_t byte) noexcept;
    void read_length(std::uint8_t byte) noexcept;

    std::uint64_t length_ = 0;
    std::uint32_t compressed_texts_ = 0;
    std::uint8_t missing_length_bytes_ = 0;
    field next_ = field::opcode;
    bool has_seen_binary_ = false; // The connection ends at a real binary message.
};

} // namespace streamld::net
