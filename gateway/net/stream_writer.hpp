#pragma once
// The output of a streamed response or a WebSocket. A push never waits, so the caller must pause
// while is_ready() is false. Single thread.

#include "base/wakeup.hpp"
#include "metrics/probes.hpp"
#include "net/piece.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <string_view>

namespace streamld::net {

class stream_writer {
public:
    using clock = std::chrono::steady_clock;

    /// These queue bytes, which are sent at the end of the turn. They do nothing after a close.
    virtual void push(piece whole) = 0;

    void push_copy(std::string_view text) { push(make_piece(std::string(text))); }

    /// Tries to send the queued bytes now.
    virtual void flush() = 0;

    /// False while queued bytes wait for the client or are too many, and after a close.
    [[nodiscard]] virtual bool is_ready() const noexcept = 0;
    [[nodiscard]] virtual bool is_closed() const noexcept = 0;
    [[nodiscard]] virtual ending why_closed() const noexcept = 0;
    [[nodiscard]] virtual clock::time_point last_push() const noexcept = 0;

    /// Until unwatch(), notifies `waiting` whenever the writer becomes ready or is closed.
    virtual void watch(wakeup& waiting) = 0;
    virtual void unwatch(wakeup& waiting) noexcept = 0;

    /// The input that a compressor in front of this writer keeps until this writer is ready.
    std::size_t upstream_bytes = 0;

protected:
    ~stream_writer() = default;
};

} // namespace streamld::net
