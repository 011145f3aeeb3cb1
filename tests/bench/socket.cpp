#include "bench/socket.hpp"

#include <arpa/inet.h>
#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace streamld::bench {

namespace {

constexpr std::size_t source_addresses = 8;
constexpr int timeout_ms = 30'000;

[[noreturn]] void fail(const char* what) {
    throw std::system_error(errno, std::generic_category(), what);
}

sockaddr_in to_sockaddr(const address& from) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(from.port);
    if (inet_pton(AF_INET, from.host.c_str(), &to.sin_addr) != 1 ||
        ntohl(to.sin_addr.s_addr) >> 24 != IN_LOOPBACKNET)
        throw std::runtime_error("the bench stays on 127.0.0.0/8");
    return to;
}

void set_option(int fd, int level, int name, int value) {
    if (setsockopt(fd, level, name, &value, sizeof value) != 0) fail("setsockopt");
}

descriptor open_socket() {
    descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket) fail("socket");
    return socket;
}

} // namespace

descriptor::~descriptor() {
    if (fd_ >= 0) ::close(fd_);
}

descriptor connect_to(const address& peer, std::size_t index) {
    auto socket = open_socket();
    const linger reset{1, 0};
    setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    set_option(socket.get(), IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(socket.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    const auto source = to_sockaddr({"127.0.0." + std::to_string(1 + index % source_addresses), 0});
    if (bind(socket.get(), reinterpret_cast<const sockaddr*>(&source), sizeof source) != 0)
        fail("bind");
    const auto to = to_sockaddr(peer);
    if (connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 &&
        errno != EINPROGRESS)
        fail("connect");
    return socket;
}

descriptor listen_on(const address& own) {
    auto socket = open_socket();
    set_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
    const auto at = to_sockaddr(own);
    if (bind(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) fail("bind");
    if (listen(socket.get(), SOMAXCONN) != 0) fail("listen");
    return socket;
}

std::string_view send_some(int fd, std::string_view bytes) {
    while (!bytes.empty()) {
        const auto sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && errno == EAGAIN) break;
        if (sent < 0) fail("send");
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return bytes;
}

void await(int fd, short events) {
    pollfd wanted{fd, events, 0};
    if (poll(&wanted, 1, timeout_ms) <= 0) throw std::runtime_error("a socket timed out");
}

void send_all(int fd, std::string_view bytes) {
    for (bytes = send_some(fd, bytes); !bytes.empty(); bytes = send_some(fd, bytes))
        await(fd, POLLOUT);
}

std::string_view receive_some(int fd, std::span<char> buffer) {
    const auto got = recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) return {};
    if (got < 0) fail("recv");
    if (got == 0) throw std::runtime_error("the server closed a connection");
    return {buffer.data(), static_cast<std::size_t>(got)};
}

poller::poller() : epoll_(epoll_create1(EPOLL_CLOEXEC)) {
    if (!epoll_) fail("epoll_create1");
}

void poller::add(int fd, std::uint32_t events, std::uint64_t id) const {
    epoll_event wanted{};
    wanted.events = events;
    wanted.data.u64 = id;
    if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &wanted) != 0) fail("epoll_ctl");
}

void poller::change(int fd, std::uint32_t events, std::uint64_t id) const {
    epoll_event wanted{};
    wanted.events = events;
    wanted.data.u64 = id;
    if (epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, fd, &wanted) != 0) fail("epoll_ctl");
}

void poller::remove(int fd) const {
    if (epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr) != 0) fail("epoll_ctl");
}

std::span<const epoll_event> poller::wait(int milliseconds) {
    const auto count =
        epoll_wait(epoll_.get(), ready_.data(), static_cast<int>(ready_.size()), milliseconds);
    if (count < 0 && errno != EINTR) fail("epoll_wait");
    return {ready_.data(), static_cast<std::size_t>(count < 0 ? 0 : count)};
}

} // namespace streamld::bench
