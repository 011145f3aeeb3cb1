// The little of HTTP that the bench speaks.
#pragma once

#include "bench/socket.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace streamld::bench {

// The size of a whole response with Content-Length, or 0 while it is not complete. Throws on a
// status that is not 2xx.
std::size_t http_answer_size(std::string_view received);

// The size of the head of a response that goes on, or 0. Throws on a status that is not 101 or 200.
std::size_t http_head_size(std::string_view received);

std::string http_post(std::string_view path, std::string_view content_type, std::string_view body);

// Adds an Authorization header to the request that begins at `start`, unless the token is empty.
void add_bearer_token(std::string& requests, std::size_t start, const std::string& token);

// One request on a connection of its own; returns the body.
std::string http_get(const address& server, const std::string& path);

// A counter of the server's /metrics, or -1 if it has none of that name.
double metric_of(const address& server, const std::string& name);

// ---------------------------------------------------------------- for the bare servers

constexpr std::string_view http_created = "HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\n{}";

struct http_request {
    std::string_view head;
    std::string_view stream;
    std::string_view body;

    std::size_t size() const { return head.size() + body.size(); }
};

// Nothing while it is not complete.
std::optional<http_request> first_request(std::string_view received);

struct http_connection {
    descriptor socket;
    std::string received;
};

using http_connections = std::unordered_map<int, http_connection>;

// Each is kept and watched under the number of its socket.
void accept_all(const descriptor& listener, const poller& waiting, http_connections& connections);

} // namespace streamld::bench
