#pragma once
// The chunked transfer coding (RFC 9112, 7.1) for many readers of the same bytes, who come one
// behind the other: what was made for the last one serves the next one, too. So a chunked body
// costs a fan-out no more than a plain one. One a shard; single thread.

#include "net/piece.hpp"

#include <cstddef>

namespace streamld::net {

class shared_chunks {
public:
    /// Up to here copying costs less than two more pieces in a write.
    static constexpr std::size_t copied_bytes_max = 16 * 1024;

    /// `text` with all that makes a chunk of it.
    [[nodiscard]] piece whole(const piece& text);

    /// What stands in front of so many bytes; behind them stands end_of_chunk.
    [[nodiscard]] piece size_line(std::size_t bytes);

    static constexpr std::string_view end_of_chunk = "\r\n";
    static constexpr std::string_view last_chunk = "0\r\n\r\n";

private:
    std::string_view text_;
    std::weak_ptr<const void> owner_; // Distinguishes the text from a later one at its address.
    piece whole_;
    std::size_t bytes_ = 0;
    piece size_line_;
};

} // namespace streamld::net
