#pragma once
// The header of a server's unfragmented text frame (RFC 6455, 5.2). Such a frame has no mask, so
// many connections can share it.

#include <cstddef>
#include <string>
#include <string_view>

namespace streamld {

/// Appends the 2, 4 or 10 bytes in front of a text message of `payload_bytes`. `is_deflated` sets
/// the bit that says so (RFC 7692).
void append_text_frame_header(
    std::string& out, std::size_t payload_bytes, bool is_deflated = false
);

/// The size of that header.
[[nodiscard]] std::size_t text_frame_header_bytes(std::size_t payload_bytes) noexcept;

/// Returns a whole, uncompressed frame without that header.
[[nodiscard]] std::string_view text_frame_payload(std::string_view frame) noexcept;

} // namespace streamld
