#pragma once
// One request and its response, independent of the HTTP version. Handlers know only this interface.
// A response that outlives its handler takes ownership of the object. Single thread.

#include "base/memory_budget.hpp"
#include "net/address_counts.hpp"
#include "net/request.hpp"
#include "net/response.hpp"
#include "net/stream_writer.hpp"

#include <chrono>
#include <functional>

namespace streamld::net {

enum class body_state { ready, too_large, cut, malformed, timed_out, no_memory };
enum class body_part { more, last, broken };

class http_stream {
public:
    explicit http_stream(memory_budget* budget) noexcept : memory_(budget) {}

    virtual ~http_stream() = default;

    [[nodiscard]] virtual const request& current() const noexcept = 0;
    /// Reads the whole request body into body(), after sending 100 Continue if that is expected.
    /// A large body counts in the memory budget as it arrives.
    virtual boost::asio::awaitable<body_state> read_body(std::size_t bytes_max) = 0;
    /// The same without waiting. If it returns false, call read_body().
    [[nodiscard]] virtual bool take_arrived_body(std::size_t bytes_max) = 0;
    [[nodiscard]] virtual std::string& body() noexcept = 0;
    /// Reads a body of any length and duration, instead of read_body(). Appends what has arrived,
    /// or nothing if `wait` passes first. Even with `broken`, the appended bytes are valid.
    virtual boost::asio::awaitable<body_part>
    read_body_part(std::string& into, std::chrono::milliseconds wait) = 0;

    /// For a handler that works for long before it responds. It can cost a system call.
    [[nodiscard]] virtual bool has_client_left() { return out().is_closed(); }

    /// It counts the request's body until respond(), and then the response until it is sent.
    [[nodiscard]] memory_charge& memory() noexcept { return memory_; }

    /// Waits until memory() holds the demand. Returns false if the budget's patience ends or the
    /// client has left.
    boost::asio::awaitable<bool> hold_memory(memory_demand demand) {
        return memory_.hold(demand, [this](memory_budget::clock::duration waited) {
            return out().is_closed() || waited >= memory_.budget()->patience;
        });
    }

    /// Queues a complete response. The body is omitted for HEAD, 204 and 304.
    virtual void respond(response&& answer) = 0;

    /// Starts a response of unknown length, whose body goes to out(). It may free the request,
    /// and must not be used for HEAD. Unless `is_finite`, a client that half-closes counts as gone.
    virtual void begin_stream(response head, bool is_finite) = 0;

    /// Over HTTP/1.0, an orderly close looks like the end of the body. If this is called before
    /// begin_stream(), every end except end_stream() resets such a connection, even a crash.
    virtual void reset_if_incomplete() noexcept {}

    /// Makes the current response the last on an HTTP/1.x connection.
    virtual void close_after_response() noexcept {}

    [[nodiscard]] virtual bool is_streaming() const noexcept = 0;
    [[nodiscard]] virtual stream_writer& out() noexcept = 0;
    /// When the client has read nothing for write_timeout, calls `stalled` once instead of closing.
    /// The client then has another write_timeout to read what is queued.
    virtual void on_stall(std::function<void()> stalled) = 0;
    /// Marks the body as complete, and sends what is queued. write_timeout limits the wait. If
    /// is_streaming() is false afterwards, an HTTP/1.1 connection is ready for its next request.
    virtual boost::asio::awaitable<void> end_stream() = 0;
    /// Ends the response at once, so that the client can tell that it is incomplete.
    virtual void abort() noexcept = 0;
    /// The same, after sending what is queued.
    virtual boost::asio::awaitable<void> drain_and_abort() = 0;

    /// True if the gateway itself terminates TLS for this request.
    [[nodiscard]] virtual bool is_secure() const noexcept = 0;
    /// The slot that counts toward --max-connections-per-address. It is empty until assigned.
    [[nodiscard]] virtual address_counts::place& client_place() noexcept = 0;
    /// Frees the client's resources right after the response, because it exceeds a connection
    /// limit.
    virtual void turn_away() noexcept = 0;

protected:
    /// A large body counts together with its next read.
    [[nodiscard]] memory_demand body_demand() noexcept {
        const std::size_t bytes = body().size();
        return {memory_use::large_request, bytes >= small_bytes_max ? bytes + small_bytes_max : 0};
    }

    /// Passes the request's charge to its response, which releases it when it has been sent.
    [[nodiscard, gnu::noinline]] piece counted_response(std::string text) {
        memory_.set(memory_use::response, text.size() > small_bytes_max ? text.size() : 0);
        if (memory_.bytes() == 0) return make_piece(std::move(text));
        using counted_text = std::pair<std::string, memory_charge>;
        const auto owner =
            std::make_shared<const counted_text>(std::move(text), std::move(memory_));
        return {owner, owner->first};
    }

    memory_charge memory_;
};

} // namespace streamld::net
