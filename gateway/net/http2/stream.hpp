#pragma once
// One HTTP/2 request and its response. The connection owns it until its handler starts. From then
// on the handler does, so it outlives a reset and counts toward the limits until its work has
// ended. Destroying an open stream resets it. Single thread.

#include "net/http2/request_head.hpp"
#include "net/http2/response_body.hpp"
#include "net/http_stream.hpp"
#include "net/tls_stream.hpp"

#include <boost/intrusive/list_hook.hpp>

#include <memory>

namespace streamld::net::http2 {

class stream final : public http_stream, public boost::intrusive::list_base_hook<> {
public:
    using clock = std::chrono::steady_clock;

    stream(std::shared_ptr<connection> owner, std::int32_t id);
    ~stream() override;
    stream(const stream&) = delete;
    stream& operator=(const stream&) = delete;

    [[nodiscard]] const request& current() const noexcept override;
    boost::asio::awaitable<body_state> read_body(std::size_t bytes_max) override;
    [[nodiscard]] bool take_arrived_body(std::size_t bytes_max) override;
    boost::asio::awaitable<body_part>
    read_body_part(std::string& into, std::chrono::milliseconds wait) override;

    [[nodiscard]] std::string& body() noexcept override { return input_->body; }

    /// Await closed() afterwards.
    void respond(response&& answer) override;
    void begin_stream(response head, bool is_finite) override;

    [[nodiscard]] bool is_streaming() const noexcept override { return !input_; }

    [[nodiscard]] response_body& out() noexcept override { return out_; }

    void on_stall(std::function<void()> stalled) override { on_stall_ = std::move(stalled); }

    boost::asio::awaitable<void> end_stream() override;
    boost::asio::awaitable<void> drain_and_abort() override;
    void abort() noexcept override;

    [[nodiscard]] bool is_secure() const noexcept override;
    [[nodiscard]] address_counts::place& client_place() noexcept override;
    void turn_away() noexcept override;

    /// Waits until the response has been sent or the stream was reset.
    boost::asio::awaitable<void> closed();

    /// Set if the request is malformed or too large. It must not reach a handler.
    [[nodiscard]] const std::optional<refusal>& refused() const noexcept { return input_->refused; }

    [[nodiscard]] std::string_view head_text() const noexcept { return input_->head.text(); }

    /// Null without TLS.
    [[nodiscard]] const tls_stream* tls() const noexcept;

    /// True if it counts as a connection of its own, because another stream was active at its
    /// start.
    [[nodiscard]] bool is_additional() const noexcept { return is_additional_; }

private:
    friend class connection;
    friend struct session_callbacks;

    /// The request, which a streamed response frees.
    struct input {
        input(const connection_limits& limits, memory_budget* budget) noexcept
            : head(limits), window_memory(budget), unread_memory(budget) {}

        request_head head;
        request parsed;
        std::optional<refusal> refused;
        std::string body;
        std::size_t acknowledged_bytes = 0; // The part of `body` that no longer fills the window.
        memory_charge window_memory;        // For the large window.
        memory_charge unread_memory;        // For what arrives before the handler has room for it.
        clock::time_point arrived_at = clock::now();
        bool is_read_whole = false; // read_body() has started.
        bool is_dropped = false;    // There was no memory for the body.
    };

    enum class phase { receiving_headers, handling, responding, headers_sent, response_sent };

    [[nodiscard]] bool has_headers() const noexcept { return phase_ != phase::receiving_headers; }

    // In stream_request.cpp.
    void report_long_wait();
    void headers_received();
    void data_received(std::string_view bytes);
    void count_unread() noexcept;
    void take_over_unread() noexcept;
    [[nodiscard]] bool try_hold_body() noexcept;
    void request_ended() noexcept;
    [[nodiscard]] bool can_start() const noexcept;
    [[nodiscard]] bool is_new() const noexcept;
    [[nodiscard]] bool has_late_headers(clock::time_point now) const noexcept;
    void set_window(std::size_t bytes);
    void widen_window();
    void send_continue();
    void acknowledge_body();

    void start();
    void stop_counting() noexcept;
    void submit_response(const response& answer, bool has_body);
    [[nodiscard]] piece body_piece(std::string text);
    void response_sent() noexcept;
    void reset(std::uint32_t error_code, ending why) noexcept;
    void close(ending why) noexcept;
    void tick(clock::time_point now);
    /// Calls the function of on_stall(). Returns false if there is none, or if it was called
    /// before.
    bool report_stall();
    /// Waits for input, a close or the deadline. It may also return early.
    boost::asio::awaitable<void> wait_until(clock::time_point deadline);

    std::shared_ptr<connection> connection_;
    std::int32_t id_;
    phase phase_ = phase::receiving_headers;
    bool has_request_ended_ = false;
    bool is_additional_ = false;
    bool is_turned_away_ = false;
    bool has_reported_wait_ = false;
    response_body out_;
    std::unique_ptr<input> input_;
    clock::time_point deadline_; // Of the current wait for the client.
    wakeup wakeup_;
    std::function<void()> on_stall_;
    address_counts::place client_place_;
};

} // namespace streamld::net::http2
