#pragma once
// Compression of WebSocket messages and HTTP bodies. A message is raw DEFLATE without its last four
// bytes, as in permessage-deflate without context takeover (RFC 7692, 7.2). Any thread can call
// these functions; each thread allocates its zlib state on first use.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld {

[[nodiscard]] std::string deflate_message(std::string_view text);

enum class inflation_fault {
    malformed,
    too_large, // More than bytes_max would come out; no more than that was made.
};

/// Replaces `message` by what was compressed, or says why not.
[[nodiscard]] std::optional<inflation_fault>
inflate_message(std::string& message, std::size_t bytes_max);

/// Produces one gzip member (RFC 1952). Each slice is compressed independently, so a response that
/// waits for its client holds none of zlib's 256 KiB of state.
class gzip_encoder {
public:
    /// Returns the next bytes of the output, from which a client can decode all of `slice`.
    [[nodiscard]] std::string compress(std::string_view slice);
    /// Returns the last bytes of the output.
    [[nodiscard]] std::string finish();

private:
    [[nodiscard]] std::string take_header();

    bool has_started_ = false;
    std::uint32_t checksum_ = 0;
    std::uint32_t input_bytes_ = 0; // Modulo 2^32, as the format specifies.
};

} // namespace streamld
