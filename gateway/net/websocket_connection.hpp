#pragma once
// One WebSocket (RFC 6455). Reads when the kernel has something, into the thread's scratch, and
// answers control frames by itself; all that leaves does so as whole frames through the outbox.
// Pings every 20 s, dead after two unanswered; both through the shard's watchdog. One reader; out()
// may be pushed from anywhere on the shard.

#include "base/wakeup.hpp"
#include "net/websocket_parser.hpp"
#include "net/wire.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::net {

enum class message_state {
    text,   // A whole text message.
    binary, // Refused: close(1003).
    // The peer closed (finish() answers that), left, broke the protocol (answered 1002, 1007, 1009
    // by itself), or was found dead or stuck; or start_close() was called and its time is over.
    ended,
};

/// Why this side closes: for the client, and for the metrics of whoever is still sending.
struct close_cause {
    std::uint16_t code;
    ending why;
};

class websocket_connection {
public:
    /// Behind the opening handshake; accept_websocket() makes it. `already_read` is what the client
    /// has sent behind its request.
    websocket_connection(
        std::unique_ptr<wire> connected, std::string already_read, websocket_parser parser
    );
    ~websocket_connection();
    websocket_connection(const websocket_connection&) = delete;
    websocket_connection& operator=(const websocket_connection&) = delete;

    /// The next message, if there is one. Else the socket is read until news() is notified, which
    /// says that it is worth asking again; it is not read at other times. After `ended` it stays
    /// so.
    [[nodiscard]] std::optional<message_state> next();

    /// The text, until the next next().
    [[nodiscard]] std::string& message() noexcept { return message_; }

    /// When message() was read from the socket. Messages that were read together have the same
    /// time.
    [[nodiscard]] std::chrono::steady_clock::time_point received_at() const noexcept {
        return heard_at_;
    }

    /// Also notified when the way out has room again, or is closed. For one that waits.
    [[nodiscard]] wakeup& news() noexcept { return news_; }

    /// As next(), but waits for news.
    boost::asio::awaitable<message_state> read();

    /// Was permessage-deflate negotiated? Then texts may leave compressed, without context
    /// takeover.
    [[nodiscard]] bool is_deflating() const noexcept { return parser_.may_be_deflated(); }

    /// Frames and queues one text message, as it is. Ignored once a close was sent.
    void send_text(std::string_view json);

    [[nodiscard]] outbox& out() noexcept { return link_->out; }

    /// Queues a close frame behind what is queued and seals the outbox: a pending read() ends with
    /// the peer's answer, or when its time is over. Any time, once; later calls are ignored.
    void start_close(close_cause cause, std::string_view reason);

    /// Pings often enough to disconnect a peer that has been silent for this long.
    void detect_silence_within(std::chrono::milliseconds time) noexcept { silence_max_ = time; }

    /// From now on messages may be so large.
    void allow_messages_of(std::size_t bytes) noexcept { parser_.allow_messages_of(bytes); }

    /// Sends what is queued and the close frame (the peer's own code where it closed first, 1000
    /// where nobody named one), waits briefly for the peer's, closes. Bounded. After read() ended,
    /// or instead of reading on.
    boost::asio::awaitable<void> finish();

    /// Ends everything at once.
    void abort() noexcept { link_->abort(); }

private:
    using clock = std::chrono::steady_clock;

    void listen();
    void stop_listening() noexcept;
    void take_arrival();
    std::optional<message_state> take_apart(std::string_view& input);
    std::optional<message_state> take_rest();
    void keep_rest(std::string_view input);
    void answer_ping();
    void take_close();
    void fail(std::uint16_t code);
    void say_last(std::string_view frame, ending why);
    void note_end(ending why);
    void heard() noexcept;
    void tick(clock::time_point now);
    void look_for_life(clock::time_point now);

    [[nodiscard]] bool is_held_up() const noexcept;

    std::unique_ptr<wire> link_;
    wakeup news_;
    websocket_parser parser_;
    std::string message_;
    std::optional<message_state> found_; // For next().
    std::string rest_;                   // Read, but not yet taken apart, from rest_at_ on.
    std::size_t rest_at_ = 0;
    // Shared with the handler that waits for the socket, which may outlive this object. Null while
    // none waits.
    std::shared_ptr<websocket_connection*> listening_;
    clock::time_point heard_at_ = clock::now();
    std::chrono::milliseconds silence_max_ = std::chrono::milliseconds::max();
    int pings_unanswered_ = 0;
    bool owes_room_ = false; // A pong filled the outbox.
    bool is_closing_ = false;
    bool is_ended_ = false;
    bool is_peer_gone_ = false;
    // The peer has closed with it, and waits for the same: it may still hear what is owed to it.
    std::optional<std::uint16_t> code_to_answer_;
};

} // namespace streamld::net
