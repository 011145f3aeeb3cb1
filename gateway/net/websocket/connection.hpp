#pragma once
// The server side of a WebSocket that carries text messages. Beast runs the protocol. Outgoing
// messages bypass it, so that all subscribers of an event can share one frame. Single thread.
//
// Call accept() and attach(), then read() until it returns false, and then shutdown().

#include "net/http_stream.hpp"
#include "net/refusal.hpp"
#include "net/websocket/transport.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::net {

struct websocket_stream;

/// Why the server closes a connection: the code for the client, and the reason for the metrics.
struct close_cause {
    std::uint16_t code;
    ending why;
};

class websocket_connection {
public:
    using clock = std::chrono::steady_clock;

    explicit websocket_connection(boost::asio::io_context& loop);
    ~websocket_connection();
    websocket_connection(const websocket_connection&) = delete;
    websocket_connection& operator=(const websocket_connection&) = delete;

    /// Validates the handshake request and prepares the response, or returns why the request is
    /// invalid. Nothing is sent yet, so the caller can still respond with an HTTP error.
    boost::asio::awaitable<std::optional<refusal>>
    accept(const request& head, std::string subprotocol, bool allows_compression);

    /// Takes over the socket of the accepted request, and sends the response.
    void attach(std::unique_ptr<http_stream> upgraded);

    /// Waits for the next message. Returns false when the connection has ended for any reason.
    /// Cancellation aborts the connection.
    boost::asio::awaitable<bool> read();

    /// Valid until the next read().
    [[nodiscard]] std::string& message() noexcept { return message_; }

    /// It counts message() until the next read(), or until the caller moves it away.
    [[nodiscard]] memory_charge& memory() noexcept { return *memory_; }

    /// Pauses the input until memory() holds the demand. Returns false if the connection is
    /// closing, or if the demand becomes obsolete.
    boost::asio::awaitable<bool>
    hold_memory(memory_demand demand, std::function<bool()> is_obsolete = {});

    /// When message() was read from the socket. Messages that were read together have the same
    /// time.
    [[nodiscard]] clock::time_point received_at() const noexcept {
        return transport_.received_at();
    }

    /// Why a message that never reached message() closed the connection, or null. For the log.
    [[nodiscard]] const char* rejection() const noexcept { return rejection_; }

    /// Queues a message. Does nothing after a close frame.
    void send_text(std::string_view text);

    /// Like send_text(), but read() pauses while the client leaves too many replies unread.
    void send_reply(std::string_view text);

    /// Takes whole frames. They may be compressed if has_compression(), without context takeover.
    [[nodiscard]] outbox& out() noexcept { return transport_.connection().out; }

    [[nodiscard]] bool has_compression() const noexcept {
        return transport_.compression.has_value();
    }

    /// A larger message closes the connection with code 1009.
    void set_message_limit(std::size_t bytes);

    /// Pings often enough to disconnect a peer that has been silent for this long.
    void detect_silence_within(std::chrono::milliseconds time) noexcept { silence_max_ = time; }

    /// Queues a close frame as the last output, unless the connection is already closing. read()
    /// then returns false when the client responds or the close timeout expires.
    void start_close(close_cause cause, std::string_view reason);

    /// Sends the remaining output and closes the socket. The client's close frame is answered only
    /// here, so a client that publishes and then closes still gets its acknowledgements.
    boost::asio::awaitable<void> shutdown();

    /// Closes the socket at once.
    void abort() noexcept { transport_.connection().abort(); }

private:
    boost::asio::awaitable<bool> hold_message(memory_demand demand, std::size_t read_bytes);
    [[nodiscard]] bool is_open() const noexcept;
    [[nodiscard]] bool pop_compressed_text();
    [[nodiscard]] memory_demand inflation_demand() const;
    [[nodiscard]] bool decode_message();
    void on_read_error(const boost::system::error_code& ec);
    void send_close_frame(ending why);
    void on_tick(clock::time_point now);
    void keep_alive(clock::time_point now);

    websocket_transport transport_;
    std::unique_ptr<websocket_stream> stream_;
    std::string message_;
    std::optional<memory_charge> memory_; // Set by attach().
    const char* rejection_ = nullptr;
    clock::time_point silent_since_;
    clock::time_point counted_since_ = clock::time_point::max(); // Of the current message.
    std::chrono::milliseconds silence_max_ = std::chrono::milliseconds::max();
    int unanswered_pings_ = 0;
    bool is_closing_ = false; // The server has started the closing handshake.
};

} // namespace streamld::net
