#include "bench/http.hpp"

#include "bench/clock.hpp"

#include <algorithm>
#include <cstdlib>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdexcept>
#include <vector>

namespace streamld::bench {

namespace {

constexpr std::string_view end_of_head = "\r\n\r\n";

void expect_status(std::string_view head, std::string_view first, std::string_view second) {
    const auto status =
        head.substr(0, std::min(head.size(), std::string_view("HTTP/1.1 ").size() + 3));
    if (!status.ends_with(first) && !status.ends_with(second) &&
        !(first == "2" && status.size() > 9 && status[9] == '2'))
        throw std::runtime_error("refused: " + std::string(head.substr(0, 400)));
}

// From /streams/NAME/events or /replication?stream=NAME.
std::string_view stream_of(std::string_view head) {
    const auto rest = head.substr(head.find_first_of("/=", head.find("stream")) + 1);
    return rest.substr(0, rest.find_first_of("/& "));
}

// Header names come in the spelling of the server.
std::size_t content_length(std::string_view head) {
    constexpr std::string_view name = "content-length:";
    const auto is_same = [](char a, char b) { return (a | 32) == b; };
    const auto found = std::search(head.begin(), head.end(), name.begin(), name.end(), is_same);
    if (found == head.end()) return 0;
    return std::strtoull(&*found + name.size(), nullptr, 10);
}

} // namespace

std::size_t http_answer_size(std::string_view received) {
    const auto head = received.find(end_of_head);
    if (head == std::string_view::npos) return 0;
    expect_status(received.substr(0, head), "2", "2");
    const auto size = head + end_of_head.size() + content_length(received.substr(0, head));
    return received.size() < size ? 0 : size;
}

std::size_t http_head_size(std::string_view received) {
    const auto head = received.find(end_of_head);
    if (head == std::string_view::npos) return 0;
    expect_status(received, "101", "200");
    return head + end_of_head.size();
}

std::string http_post(std::string_view path, std::string_view content_type, std::string_view body) {
    std::string request("POST ");
    request.append(path).append(" HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: ");
    request.append(content_type).append("\r\nContent-Length: ");
    return request.append(std::to_string(body.size())).append(end_of_head).append(body);
}

void add_bearer_token(std::string& requests, std::size_t start, const std::string& token) {
    if (token.empty()) return;
    requests.insert(requests.find(end_of_head, start), "\r\nAuthorization: Bearer " + token);
}

std::string http_get(const address& server, const std::string& path) {
    const auto socket = connect_to(server, 0);
    const auto deadline = in_seconds(10);
    pollfd wanted{socket.get(), POLLOUT, 0};
    poll(&wanted, 1, 10'000);
    send_some(
        socket.get(), "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"
    );
    wanted.events = POLLIN;
    std::vector<char> buffer(1 << 20);
    std::string received;
    while (now_ns() < deadline) {
        poll(&wanted, 1, 1000);
        received.append(receive_some(socket.get(), buffer));
        const auto size = http_answer_size(received);
        if (size != 0) return received.substr(received.find(end_of_head) + end_of_head.size());
    }
    throw std::runtime_error("no answer to GET " + path);
}

double metric_of(const address& server, const std::string& name) {
    const auto text = "\n" + http_get(server, "/metrics");
    const auto found = text.find("\n" + name + " ");
    if (found == std::string::npos) return -1;
    return std::strtod(text.c_str() + found + name.size() + 2, nullptr);
}

std::optional<http_request> first_request(std::string_view received) {
    const auto end = received.find(end_of_head);
    if (end == std::string_view::npos) return std::nullopt;
    const auto head = received.substr(0, end + end_of_head.size());
    const auto length = content_length(head);
    if (received.size() - head.size() < length) return std::nullopt;
    return http_request{head, stream_of(head), received.substr(head.size(), length)};
}

void accept_all(const descriptor& listener, const poller& waiting, http_connections& connections) {
    for (;;) {
        const int fd = accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0) return;
        connections[fd].socket = descriptor(fd);
        const int on = 1;
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        waiting.add(fd, EPOLLIN, static_cast<std::uint64_t>(fd));
    }
}

} // namespace streamld::bench
