// The SSE subscriptions of one HTTP/2 connection, numbered from 0. The client performs no I/O: its
// owner passes the received bytes in, and sends the output. Single thread.
#pragma once

#include <cstddef>
#include <memory>
#include <nghttp2/nghttp2.h>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::bench {

class http2_client {
public:
    struct chunk {
        std::size_t subscription;
        std::string_view body; // Empty if the chunk only reports the status 200.
    };

    http2_client(std::string_view path, std::size_t subscriptions);
    http2_client(const http2_client&) = delete;
    http2_client& operator=(const http2_client&) = delete;

    // The chunks point into `frames`. Throws if the server refuses or ends a subscription.
    std::span<const chunk> receive(std::string_view frames);

    // Returns the frames to send now: requests, acknowledgments and window updates.
    std::string take_output();

private:
    void create_session();

    std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_;
    std::vector<chunk> chunks_;
    std::string error_; // Set by the callbacks, which must not throw through the C library.
};

} // namespace streamld::bench
