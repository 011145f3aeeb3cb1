#pragma once
// The next layer of Beast's websocket::stream. It reads from the connection, after TLS, and writes
// to the outbox, so that Beast's control frames never split a shared event frame. Single thread.

#include "net/websocket/compression_filter.hpp"
#include "net/wire.hpp"

#include <boost/asio/post.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace streamld::net {

class websocket_transport {
public:
    using executor_type = boost::asio::io_context::executor_type;
    using error_code = boost::system::error_code;
    using clock = std::chrono::steady_clock;

    explicit websocket_transport(executor_type executor) : executor_(std::move(executor)) {}

    /// `early_input` is what the client sent right after its handshake request.
    void attach(std::unique_ptr<wire> connection, std::string early_input);

    [[nodiscard]] executor_type get_executor() const noexcept { return executor_; }

    [[nodiscard]] wire& connection() noexcept { return *connection_; }

    /// Moves arrived input from the socket to this object, and returns true once it has `bytes`. A
    /// small receive buffer would keep the rest of a message from arriving. No read may be pending.
    [[nodiscard]] bool read_ahead(std::size_t bytes);

    /// The most that one read gives to Beast, which does not tell how much it has buffered.
    std::size_t read_bytes_max = SIZE_MAX;

    template <typename Buffers, typename Handler>
    void async_read_some(const Buffers& buffers, Handler handler) {
        async_wait([this, token = std::weak_ptr(read_token_), buffers, done = std::move(handler)](
                       error_code = {}
                   ) mutable {
            const error_code ec = token.expired()
                                      ? error_code(boost::asio::error::operation_aborted)
                                      : receive(boost::asio::buffer_size(buffers));
            if (ec == boost::asio::error::would_block)
                return async_read_some(buffers, std::move(done));
            done(
                ec,
                ec ? 0 : consume(boost::asio::buffer_copy(buffers, unread_input(), read_bytes_max))
            );
        });
    }

    /// Completes inside the call, because the outbox takes any amount. Beast's write lock is
    /// therefore always free, and async_close() produces its frame before it returns.
    template <typename Buffers, typename Handler>
    void async_write_some(const Buffers& buffers, Handler handler) {
        std::string bytes(boost::asio::buffer_size(buffers), '\0');
        const std::size_t size = boost::asio::buffer_copy(boost::asio::buffer(bytes), buffers);
        write(std::move(bytes));
        handler(error_code{}, size);
    }

    /// The handshake response and the close frame are held back until release_output().
    [[nodiscard]] bool holds_output() const noexcept { return !held_output_.empty(); }

    void release_output();

    /// When the last input was read from the socket.
    [[nodiscard]] clock::time_point received_at() const noexcept { return received_at_; }

    /// Since when a read has waited for the client, or time_point::max() if none is waiting.
    [[nodiscard]] clock::time_point idle_since() const noexcept { return idle_since_; }

    /// Present if permessage-deflate was negotiated.
    std::optional<compression_filter> compression;

private:
    /// Calls the handler when receive() may have a result.
    template <typename Handler>
    void async_wait(Handler handler) {
        using boost::asio::socket_base;
        const bool is_paused = connection_->out.has_reply_backlog();
        if (connection_->has_timed_out() || (!is_paused && !input_.empty()))
            return boost::asio::post(executor_, std::move(handler));
        if (!is_paused) idle_since_ = clock::now();
        connection_->socket.async_wait(
            is_paused ? socket_base::wait_write : socket_base::wait_read, std::move(handler)
        );
    }

    [[nodiscard]] error_code receive(std::size_t wanted_bytes);
    void store_input(std::string input);
    [[nodiscard]] boost::asio::const_buffer unread_input() const noexcept;
    std::size_t consume(std::size_t bytes) noexcept;
    void write(std::string bytes);

    executor_type executor_;
    std::unique_ptr<wire> connection_;
    // The read of a closing handshake can outlive this object, and then finds the token expired.
    std::shared_ptr<char> read_token_ = std::make_shared<char>();
    std::string input_;
    std::size_t consumed_bytes_ = 0;
    std::string held_output_;
    clock::time_point received_at_;
    clock::time_point idle_since_ = clock::time_point::max();
};

} // namespace streamld::net
