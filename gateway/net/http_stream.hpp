#pragma once
// One request and its response, independent of the HTTP version. Handlers know only this interface.
// A response that outlives its handler takes ownership of the object. Single thread.

#include "base/memory_budget.hpp"
#include "net/address_counts.hpp"
#include "net/request.hpp"
#include "net/response.hpp"
#include "net/sparse_buffer.hpp"
#include "net/stream_writer.hpp"

#include <chrono>
#include <functional>

namespace streamld::net {

enum class body_state { ready, too_large, cut, malformed, timed_out, no_memory };
enum class body_part { more, last, broken, no_memory };

class http_stream {
public:
    explicit http_stream(memory_budget* budget) noexcept : memory_(budget) {}

    virtual ~http_stream() = default;

    [[nodiscard]] virtual const request& current() const noexcept = 0;
    /// Reads the whole request body into body(), after sending 100 Continue if that is expected.
    /// The body counts in the memory budget as it arrives.
    virtual boost::asio::awaitable<body_state> read_body(std::size_t bytes_max) = 0;
    /// The same without waiting. If it returns false, call read_body().
    [[nodiscard]] virtual bool take_arrived_body(std::size_t bytes_max) = 0;
    [[nodiscard]] virtual std::string& body() noexcept = 0;
    /// Reads a body of any length and duration, instead of read_body(). Appends what has arrived,
    /// or nothing if `wait` passes first. Even with `broken`, the appended bytes are valid.
    /// memory() then counts them in addition.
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
    friend class body_reader;

    /// The demand for the first `bytes` of the body. A body with a length is large from its start.
    [[nodiscard]] memory_demand body_demand(std::size_t bytes) const noexcept {
        const std::optional<std::uint64_t> length = current().content_length;
        const bool is_complete = length && bytes >= *length;
        return {is_complete ? use_of_request(bytes) : use_of_body(length.value_or(bytes)), bytes};
    }

    /// The demand for the `arrived` bytes of a body that is read in parts.
    [[nodiscard]] memory_demand part_demand(std::size_t arrived) const noexcept {
        const std::size_t bytes = memory_.bytes() + arrived;
        return {use_of_body(bytes + 1), bytes}; // A full read is usually followed by more.
    }

    /// A body that outgrows its buffer gets one of twice the size, often from pages that are
    /// resident. The budget does not count the spare half, so it is released while memory is
    /// scarce.
    void trim_if_grown(std::string& body, std::size_t earlier_capacity) const noexcept {
        if (body.capacity() != earlier_capacity && memory_.counts(body.capacity() - body.size()) &&
            memory_.budget()->spare_bytes() == 0)
            release_spare_pages(body);
    }

    /// The result of read_body_part() after hold_memory() has failed.
    [[nodiscard]] body_part part_without_memory() {
        if (out().is_closed()) return body_part::broken;
        return memory_.cannot_pause() ? body_part::no_memory : body_part::more;
    }

    memory_charge memory_;
};

} // namespace streamld::net
