#pragma once
// Compresses one response body in the background of its shard, one slice at a time, so that other
// subscribers wait for only one slice. The caller must limit what it queues. Single thread.

#include "base/deflate.hpp"
#include "base/turn.hpp"
#include "base/wakeup.hpp"
#include "net/piece.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

namespace streamld {

class gzip_queue {
public:
    /// `output` receives the compressed bytes in order, but never during push().
    gzip_queue(turn& shard_turn, std::function<void(std::string_view)> output);

    void push(net::piece input);

    [[nodiscard]] bool has_full_slice() const noexcept { return queued_bytes_ >= slice_bytes; }

    [[nodiscard]] std::size_t queued_bytes() const noexcept { return queued_bytes_; }

    /// Waits for the queued input, and ends the output. Without this call, the output lacks the
    /// gzip trailer, so a client can tell that it is incomplete.
    boost::asio::awaitable<void> finish();

private:
    static constexpr std::size_t slice_bytes = std::size_t{32} << 10;

    [[nodiscard]] std::string take_slice();
    void compress_slice();

    turn& turn_;
    turn::task task_;
    wakeup emptied_;
    std::function<void(std::string_view)> output_;
    gzip_encoder encoder_;
    std::deque<net::piece> queued_;
    std::size_t queued_bytes_ = 0;
};

} // namespace streamld
