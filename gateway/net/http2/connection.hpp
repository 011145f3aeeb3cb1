#pragma once
// One HTTP/2 connection (RFC 9113). It moves bytes between the wire and nghttp2, starts a handler
// for each request, and enforces the limits. Its streams share ownership of it. Single thread.

#include "net/http2/flood_guard.hpp"
#include "net/http2/stream.hpp"
#include "net/managed_connection.hpp"
#include "net/wire.hpp"

#include <boost/intrusive/list.hpp>

#include <functional>
#include <list>
#include <memory>

struct nghttp2_session;

namespace streamld::net::http2 {

class connection final : public managed_connection,
                         public std::enable_shared_from_this<connection> {
public:
    using clock = std::chrono::steady_clock;
    using request_handler = std::function<void(std::unique_ptr<stream>)>;

    /// `is_trusted` exempts a proxy from the flood limits. Otherwise, one of its clients could make
    /// the gateway disconnect all the others.
    connection(std::unique_ptr<wire> link, bool is_trusted);
    ~connection();
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;

    /// Serves requests until the connection closes. `input` is what was already read from it.
    boost::asio::awaitable<void> run(std::string input, request_handler handler);

    /// Sends GOAWAY after the next response. Some clients cannot read a response that follows it.
    void drain_after_response() noexcept { wants_drain_ = true; }

    void begin_drain() override;
    bool make_room(clock::time_point now) noexcept override;
    void abort() noexcept override;

private:
    friend class response_body;
    friend class stream;
    friend struct session_callbacks;

    enum class state {
        open,
        going_away, // After the first GOAWAY, requests that are on their way are still accepted.
        draining,   // After the final GOAWAY.
        closed,
    };

    [[nodiscard]] nghttp2_session* session() const noexcept { return session_; }

    [[nodiscard]] const connection_context& context() const noexcept { return link_->context; }

    [[nodiscard]] const connection_limits& limits() const noexcept { return context().limits; }

    /// Makes advance() run later in this turn.
    void schedule() noexcept { wakeup_.notify(); }

    [[nodiscard]] bool is_idle() const noexcept { return active_.empty() && waiting_.empty(); }

    [[nodiscard]] memory_budget* budget() noexcept {
        return context().memory != nullptr || is_trusted_ ? context().memory : &own_budget_;
    }

    bool advance();
    void watch_socket();
    void receive(std::string_view input);
    void start_requests();
    void remove(stream& finished) noexcept;
    void send();
    void send_copy(std::string_view bytes);
    void flush();
    void tick(clock::time_point now);
    /// Returns the value that pings_answered_ has once the client has received all earlier output.
    std::uint64_t send_ping() noexcept;
    bool close_if_idle(clock::time_point since) noexcept;
    void go_away();
    void send_final_goaway() noexcept;
    void check_flood();
    void report(http2_limit reached) const;
    void terminate(std::uint32_t error_code, std::string_view reason);
    void close(ending why) noexcept;

    // If the gateway has no budget, the connection has its own, which never refuses a request.
    memory_budget own_budget_;
    std::unique_ptr<wire> link_;
    std::size_t streams_max_; // As advertised to the client. A reload does not change it.
    nghttp2_session* session_;
    wakeup wakeup_;
    std::shared_ptr<std::string> frame_headers_; // Owns the small pieces in the outbox.
    flood_guard guard_;
    state state_ = state::open;
    bool is_trusted_;
    bool has_had_request_ = false;
    bool wants_drain_ = false;
    bool is_ping_queued_ = false;
    bool has_reported_stall_ = false; // Since the last DATA frame.
    clock::time_point last_data_sent_;
    std::list<std::unique_ptr<stream>> waiting_; // Their handlers have not started.
    boost::intrusive::list<stream> active_;
    const stream* primary_ = nullptr; // The active stream that counts as this connection.
    std::size_t open_streams_ = 0;    // As the protocol counts them.
    std::size_t header_block_bytes_ = 0;
    std::size_t header_block_fields_ = 0;
    std::uint64_t pings_sent_ = 0;
    std::uint64_t pings_answered_ = 0;
    clock::time_point goaway_deadline_ = clock::time_point::max();
    clock::time_point idle_since_ = clock::now();
    request_handler handler_;
};

} // namespace streamld::net::http2
