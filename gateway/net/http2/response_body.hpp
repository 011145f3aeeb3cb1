#pragma once
// The output of one HTTP/2 stream. It holds references to shared bytes until flow control lets
// them move to the connection's outbox. Single thread.

#include "net/outbox.hpp"
#include "net/stream_writer.hpp"

#include <boost/container/small_vector.hpp>

#include <cstdint>
#include <optional>

namespace streamld::net::http2 {

class connection;

class response_body final : public stream_writer {
public:
    response_body(connection& owner, std::int32_t stream_id) noexcept;

    void push(piece whole) override;
    void flush() override;

    [[nodiscard]] bool is_ready() const noexcept override {
        return !closed_ && !is_blocked_ && pending_bytes_ < high_water_;
    }

    [[nodiscard]] bool is_closed() const noexcept override { return closed_.has_value(); }

    [[nodiscard]] ending why_closed() const noexcept override {
        return closed_.value_or(ending::client_left);
    }

    [[nodiscard]] clock::time_point last_push() const noexcept override { return last_push_; }

    void watch(wakeup& waiting) override { watchers_.push_back(&waiting); }

    void unwatch(wakeup& waiting) noexcept override;

    /// The stream ends after the queued bytes.
    void complete();
    /// Drops the queued bytes. The first reason counts.
    void close(ending why) noexcept;

    [[nodiscard]] bool is_empty() const noexcept { return pending_bytes_ == 0; }

    /// What the unsent output keeps in memory.
    [[nodiscard]] std::size_t held_bytes() const noexcept {
        return front_sent_ + pending_bytes_ + upstream_bytes;
    }

    /// The time of the last progress, or time_point::max() if there is nothing to send.
    [[nodiscard]] clock::time_point stalled_since() const noexcept;

    void restart_write_timer() noexcept { last_progress_ = clock::now(); }

    struct data_frame {
        std::size_t bytes = 0;
        bool is_last = false;
    };

    /// The next DATA frame. If there is none, the stream is deferred until the next push.
    [[nodiscard]] std::optional<data_frame> next_frame(std::size_t bytes_max) noexcept;
    /// Moves the payload of that frame, without copying it.
    void move_to(outbox& out, std::size_t bytes);

private:
    void resume();
    void notify_watchers() noexcept;

    connection& connection_;
    std::int32_t stream_id_;
    bool is_deferred_ = false;
    bool is_complete_ = false;
    bool is_blocked_ = false; // From a wait for the client until the queue is empty.
    std::optional<ending> closed_;
    std::size_t high_water_;
    std::size_t pending_bytes_ = 0;
    std::size_t front_sent_ = 0; // The bytes that the first piece no longer includes.
    clock::time_point last_push_ = clock::now();
    clock::time_point last_progress_ = last_push_;
    boost::container::small_vector<piece, 1> pieces_;
    boost::container::small_vector<wakeup*, 1> watchers_;
};

} // namespace streamld::net::http2
