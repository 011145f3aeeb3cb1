#pragma once
// A connection's only way out. Takes whole pieces (shared immutable frames, answers, small control
// frames), keeps their order, and sends what has gathered with one gather write at the end of the
// shard's turn. A push never waits; a stream pauses by itself while is_ready() is false, so a slow
// reader costs `high_water` bytes and one batch at most. No piece is ever split by another. Over
// TLS the pieces become records just before they leave. Single thread; lives in its connection.

#include "net/sender.hpp"
#include "net/stream_writer.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/container/small_vector.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <sys/types.h>
#include <sys/uio.h>
#include <vector>

namespace streamld::net {

class tls_stream;

class outbox final : public stream_writer, public sender::place {
public:
    outbox(boost::asio::ip::tcp::socket& socket, sender& owner, std::size_t high_water);
    ~outbox();
    outbox(const outbox&) = delete;
    outbox& operator=(const outbox&) = delete;

    /// From now on bytes leave as its records; null: as they are.
    void secure_with(tls_stream* by) noexcept { tls_ = by; }

    void push(piece whole) override;

    /// From now on what is pushed is a chunked body (RFC 9112, 7.1). All that leaves with one write
    /// is one chunk, whatever the number of its pieces.
    void begin_chunks() noexcept { is_chunked_ = true; }

    /// Says that a chunked body is whole, where one was begun. Without this it counts as cut.
    void end_chunks();

    void flush() override;

    [[nodiscard]] bool is_ready() const noexcept override {
        return !is_closed() && !is_blocked_ && pending_bytes_ < high_water_;
    }

    [[nodiscard]] bool is_closed() const noexcept override { return is_closed_ || is_sealed_; }

    [[nodiscard]] ending why_closed() const noexcept override { return why_closed_; }

    [[nodiscard]] std::size_t pending_bytes() const noexcept { return pending_bytes_; }

    /// What the unsent output keeps in memory. A piece is freed only after its last byte.
    [[nodiscard]] std::size_t held_bytes() const noexcept {
        return front_sent_ + pending_bytes_ + upstream_bytes;
    }

    [[nodiscard]] bool is_socket_full() const noexcept { return waiting_ != nullptr; }

    /// Counts output that the peer asked for. The count restarts whenever the outbox has room.
    void count_reply(std::size_t bytes) noexcept { reply_bytes_ += is_ready() ? 0 : bytes; }

    /// Events do not count, so this stays false for a peer that is only slow to read them.
    [[nodiscard]] bool has_reply_backlog() const noexcept {
        return reply_bytes_ >= high_water_ && !is_closed();
    }

    void watch(wakeup& waiting) override;
    void unwatch(wakeup& waiting) noexcept override;

    /// The last word is queued: what is queued goes out, what is pushed from now on is ignored.
    void seal(ending why) noexcept;

    /// Forgets what has not begun to leave, so that a last word may follow the piece that has. Time
    /// counts anew. Not in a chunked body.
    void keep_only_started() noexcept;

    /// Nothing more goes out (peer gone, write failed or stuck, end of life). Queued pieces are
    /// dropped.
    void close(ending why) noexcept;

    /// Since when bytes have been waiting without progress; time_point::max() where none wait.
    [[nodiscard]] clock::time_point stuck_since() const noexcept;

    [[nodiscard]] bool is_stuck(clock::time_point now, clock::duration timeout) const noexcept {
        return stuck_since() <= now - timeout;
    }

    void restart_write_timer() noexcept { last_progress_ = clock::now(); }

    [[nodiscard]] clock::time_point last_push() const noexcept override { return last_push_; }

    /// Waits until the queue is empty. Returns false if the outbox was closed before that.
    boost::asio::awaitable<bool> drained();

private:
    friend class sender;
    // For the sender, between whose calls nothing is pushed.
    [[nodiscard]] bool wants_to_send() const noexcept;
    /// Like wants_to_send(), but it may start to wait for the socket instead of encrypting.
    [[nodiscard]] bool prepare_send();
    /// True if a batch of such outboxes would hold too much encrypted text for a memory limit.
    [[nodiscard]] bool sends_alone() const noexcept;
    /// The unsent pieces, as many as fit; returns their number, which may be more.
    std::size_t gather(std::span<iovec> into) noexcept;

    [[nodiscard]] int socket() const noexcept { return socket_.native_handle(); }

    /// The outcome of a send of all that was gathered: bytes, or the error's number, negative.
    void sent(int outcome);

    void open_chunk();
    void close_chunk();
    void send_rest();
    [[nodiscard]] ssize_t send_once() noexcept;
    void take(ssize_t outcome, int failure);
    void take_records(std::size_t bytes);
    void tell_watchers(bool was_ready) noexcept;
    void drop_sent(std::size_t bytes) noexcept;
    void drop_all() noexcept;
    void release_pieces() noexcept;
    void wait_for_socket();
    void notify_watchers() noexcept;

    boost::asio::ip::tcp::socket& socket_;
    sender& sender_;
    outbox** backlog_entry_ = nullptr; // In the sender's backlog.
    tls_stream* tls_ = nullptr;
    std::size_t high_water_;
    std::size_t pending_bytes_ = 0;
    bool is_closed_ = false;
    bool is_sealed_ = false;
    bool is_blocked_ = false;   // From a full socket until the queue is empty.
    bool awaits_empty_ = false; // Somebody is in drained().
    bool is_chunked_ = false;
    bool is_in_chunk_ = false; // One is being pushed.
    ending why_closed_ = ending::client_left;
    // A vector and the place of its first unsent piece: nothing is allocated while nothing waits.
    boost::container::small_vector<piece, 1> pieces_;
    std::size_t front_ = 0;
    std::size_t front_sent_ = 0;
    // Shared with the handler that waits for the socket, which may outlive this object. Null while
    // none waits.
    std::shared_ptr<outbox*> waiting_;
    clock::time_point last_progress_{};
    clock::time_point last_push_{};
    // Each event touches what stands above, in the memory of each reader. The rest is seldom
    // needed.
    std::vector<wakeup*> watchers_;
    std::size_t reply_bytes_ = 0;
    // Of the chunk that is being pushed: the place that its size line will take in pieces_, and
    // pending_bytes_ without it. It is closed before anything is sent.
    std::size_t chunk_at_ = 0;
    std::size_t before_chunk_ = 0;
};

} // namespace streamld::net
