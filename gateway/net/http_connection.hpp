#pragma once
// One HTTP/1.x connection: strict reading with limits and deadlines, answers that are heard even
// when a body was refused, and streams. Driven by one coroutine on its shard; whoever takes the
// connection over for a stream or a WebSocket takes the pointer to it. Nothing here throws except
// on programming errors and on cancellation by the nursery.

#include "net/body_reader.hpp"
#include "net/connection_limits.hpp"
#include "net/http_stream.hpp"
#include "net/managed_connection.hpp"
#include "net/outbox.hpp"
#include "net/refusal.hpp"
#include "net/wire.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::net {

enum class head_state {
    ready,   // current() is the next request.
    closed,  // The peer left, or the idle time passed between requests: nothing to say.
    refused, // Malformed, too large or too slow: answer why_refused() and close.
    http2,   // The client speaks HTTP/2: call hand_over().
};

class http_connection final : public http_stream, public managed_connection {
public:
    /// `context` outlives it.
    http_connection(boost::asio::ip::tcp::socket socket, const connection_context& context);
    ~http_connection() override;
    http_connection(const http_connection&) = delete;
    http_connection& operator=(const http_connection&) = delete;

    boost::asio::awaitable<head_state> read_head();

    [[nodiscard]] const request& current() const noexcept override {
        return heard_ ? heard_->head : no_request;
    }

    [[nodiscard]] const refusal& why_refused() const noexcept { return heard_->why_refused; }

    /// What has come of the refused request's head.
    [[nodiscard]] std::string_view refused_head() const noexcept {
        return heard_->head_text.empty() ? input_ : heard_->head_text;
    }

    boost::asio::awaitable<body_state> read_body(std::size_t bytes_max) override;

    [[nodiscard]] bool take_arrived_body(std::size_t bytes_max) override {
        return heard_->body.take_arrived(bytes_max);
    }

    boost::asio::awaitable<body_part>
    read_body_part(std::string& into, std::chrono::milliseconds wait) override {
        return heard_->body.read_part(into, wait);
    }

    [[nodiscard]] std::string& body() noexcept override { return heard_->body.text; }

    /// An unread request body closes the connection, unless it is small. Call read_head() next.
    void respond(response&& answer) override;

    /// The body is chunked, except over HTTP/1.0, where closing the connection ends it.
    void begin_stream(response head, bool is_finite) override;
    void reset_if_incomplete() noexcept override;

    void on_stall(std::function<void()> stalled) override;

    boost::asio::awaitable<void> end_stream() override;
    boost::asio::awaitable<void> drain_and_abort() override;

    [[nodiscard]] outbox& out() noexcept override { return link_->out; }

    [[nodiscard]] const boost::asio::ip::tcp::socket& socket() const noexcept {
        return link_->socket;
    }

    [[nodiscard]] bool is_secure() const noexcept override { return link_->is_secure(); }

    [[nodiscard]] address_counts::place& client_place() noexcept override {
        return link_->client_place;
    }

    void begin_drain() override;
    bool make_room(wire::clock::time_point now) noexcept override;

    [[nodiscard]] bool has_client_left() override;

    /// Before the first request, it applies to that request, and shortens the wait for it.
    void close_after_response() noexcept override { outlook_ = outlook::last_request; }

    void turn_away() noexcept override { outlook_ = outlook::turned_away; }

    [[nodiscard]] bool is_streaming() const noexcept override { return phase_ == phase::streaming; }

    void abort() noexcept override { link_->abort(); }

    /// What another protocol goes on with, and the bytes that the client has sent for it already.
    struct handover {
        std::unique_ptr<wire> link;
        std::string already_read;
    };

    /// The end of HTTP here: only the destructor may follow.
    [[nodiscard]] handover hand_over() noexcept;

private:
    void forget_request();
    [[nodiscard]] bool can_keep_alive();
    [[nodiscard]] bool has_heard_all();
    boost::asio::awaitable<bool> settle();
    std::optional<head_state> look_for_head(std::size_t from);
    void drop_leading_line_breaks();
    [[nodiscard]] bool is_hopeless() const noexcept;
    [[nodiscard]] bool starts_http2() const noexcept;
    head_state take_head(std::size_t head_bytes);
    head_state refuse(int status, std::string detail);
    void watch_peer();
    void discard_from_peer();

    [[nodiscard]] const connection_limits& limits() const noexcept { return link_->context.limits; }

    enum class phase {
        between, // No byte of the next request has come.
        in_head,
        in_request, // Until its answer.
        streaming,
        ending, // The last answer was given.
    };

    /// What becomes of the connection behind the current request's answer.
    enum class outlook {
        keeps_alive,  // As far as the request and its answer allow.
        last_request, // It closes, since the gateway drains.
        turned_away,  // It closes, since there are too many.
        refused,      // It closes, since what comes next cannot be told from this request.
    };

    /// The current request. An endless stream frees it to save memory.
    struct heard {
        explicit heard(http_connection& owner) : body(owner, *owner.link_, owner.input_, head) {}

        request head; // Has its views into the text.
        std::string head_text;
        body_reader body;
        refusal why_refused;
    };

    static inline const request no_request{};

    std::unique_ptr<wire> link_;
    phase phase_ = phase::between;
    outlook outlook_ = outlook::keeps_alive;
    bool has_been_asked_ = false;
    bool resets_on_close_ = false;
    bool owes_body_ = false; // Of a request that was answered without it.
    bool resumes_after_stream_ = false;
    std::string input_; // Read, but not yet part of anything.
    std::unique_ptr<heard> heard_ = std::make_unique<heard>(*this);
    wire::clock::time_point waits_since_{}; // For a request, its rest, or the peer's end.
    std::size_t discarded_bytes_ = 0;
    // Shared with the handler that watches the peer of a stream, which may outlive this object.
    std::shared_ptr<http_connection*> watching_;
};

} // namespace streamld::net
