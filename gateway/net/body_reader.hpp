#pragma once
// Reads the bodies of an HTTP/1.x connection's requests, whole or in parts, within the deadlines
// and the memory budget. http_stream describes the results. Single thread.

#include "net/chunked_decoder.hpp"
#include "net/http_stream.hpp"
#include "net/wire.hpp"

namespace streamld::net {

inline void free_text(std::string& text) {
    std::string{}.swap(text);
}

class body_reader {
public:
    /// `input` has the bytes that the connection has received and not yet used.
    body_reader(http_stream& owner, wire& link, std::string& input, const request& head) noexcept
        : owner_(owner), link_(link), input_(input), head_(head) {}

    [[nodiscard]] bool take_arrived(std::size_t bytes_max);
    /// The caller must have checked Content-Length.
    boost::asio::awaitable<body_state> read(std::size_t bytes_max);
    boost::asio::awaitable<body_part> read_part(std::string& into, std::chrono::milliseconds wait);

    [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }

    [[nodiscard]] bool is_read_in_parts() const noexcept { return parts_.has_value(); }

    /// Prepares for the next request.
    void reset() {
        free_text(text);
        parts_.reset();
        is_complete_ = false;
    }

    std::string text;

private:
    struct partial_body {
        std::uint64_t bytes_left = 0; // Only with Content-Length.
        chunked_decoder decoder;
    };

    boost::asio::awaitable<body_state> read_sized(std::size_t bytes);
    boost::asio::awaitable<body_state> read_chunked(std::size_t bytes_max);
    boost::asio::awaitable<body_state> receive(std::string& into, std::size_t bytes_max);
    body_part take_part(std::string& into);
    void free_empty_input();
    void send_continue();

    http_stream& owner_;
    wire& link_;
    std::string& input_;
    const request& head_;
    std::optional<partial_body> parts_;
    wire::clock::time_point deadline_;
    bool is_complete_ = false;
};

} // namespace streamld::net
