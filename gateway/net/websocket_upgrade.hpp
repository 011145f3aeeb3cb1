#pragma once
// Where a connection goes over from HTTP to WebSocket. The terms are decided first, with
// upgrade_fault() and accept_deflate(); whatever must be ready before the client hears the answer
// can be done in between.

#include "net/http_stream.hpp"
#include "net/websocket_connection.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

namespace streamld::net {

struct websocket_terms {
    std::string subprotocol;            // The chosen one; empty: none.
    std::optional<std::string> deflate; // What accept_deflate() answers the client's offer with.
    std::size_t message_bytes_max = 0;  // 1009 beyond.
};

/// Responds with status 101. The request must use HTTP/1.1, and must have passed upgrade_fault().
[[nodiscard]] std::unique_ptr<websocket_connection>
accept_websocket(std::unique_ptr<http_stream> asked, const websocket_terms& terms);

} // namespace streamld::net
