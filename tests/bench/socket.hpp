// Plain non-blocking TCP on loopback, and what waits for it.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <sys/epoll.h>
#include <utility>

namespace streamld::bench {

// Owns a file descriptor.
class descriptor {
public:
    descriptor() = default;

    explicit descriptor(int fd) : fd_(fd) {}

    descriptor(descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}

    descriptor& operator=(descriptor&& other) noexcept {
        std::swap(fd_, other.fd_);
        return *this;
    }

    ~descriptor();

    int get() const { return fd_; }

    explicit operator bool() const { return fd_ >= 0; }

private:
    int fd_ = -1;
};

struct address {
    std::string host = "127.0.0.1";
    std::uint16_t port = 0;
    bool has_tls = false;
    std::size_t http2_streams = 0; // Readers per HTTP/2 connection. With 0, they use HTTP/1.1.
};

// Connection number `index` comes from one of several source addresses, as one has too few ports
// for many runs. It ends with a reset, so that no TIME_WAIT is left behind. Does not wait.
descriptor connect_to(const address& peer, std::size_t index);

descriptor listen_on(const address& own);

// Sends what the socket takes now; returns the rest.
std::string_view send_some(int fd, std::string_view bytes);

// Waits for events of poll(). Throws after 30 seconds.
void await(int fd, short events);

// Waits until the socket has accepted everything.
void send_all(int fd, std::string_view bytes);

// What has arrived, read into `buffer`: empty if nothing has. Throws when the peer has gone.
std::string_view receive_some(int fd, std::span<char> buffer);

class poller {
public:
    poller();

    void add(int fd, std::uint32_t events, std::uint64_t id) const;
    void change(int fd, std::uint32_t events, std::uint64_t id) const;
    void remove(int fd) const;
    std::span<const epoll_event> wait(int milliseconds);

private:
    descriptor epoll_;
    std::array<epoll_event, 512> ready_{};
};

} // namespace streamld::bench
