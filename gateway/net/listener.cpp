#include "net/listener.hpp"

#include "base/log.hpp"
#include "base/nothrow.hpp"
#include "net/peer_life.hpp"

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <exception>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <utility>

namespace streamld::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds full_house_pause{20};
// Beyond the limit a connection is accepted only to be refused. A crowd that comes again and again
// must leave time for those that are served, between any two of its own.
constexpr std::chrono::microseconds crowded_pause{250};
constexpr milliseconds failure_pause_min{100};
constexpr milliseconds failure_pause_max{1'000};
constexpr std::chrono::minutes telling_interval{1};
// For a handshake that has begun: a round trip to a proxy nearby.
constexpr milliseconds last_handshakes_time{2};

// Asio does not ask for it, and a program started by us has no business with our sockets.
void close_on_exec(int descriptor) noexcept {
    ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
}

// The peer left while it waited, or the network had something to say about it: nothing is wrong
// with us.
bool is_of_the_peer(const error_code& ec) {
    const int code = ec.value();
    return code == ECONNABORTED || code == ECONNRESET || code == EINTR || code == EPROTO ||
           code == ENETDOWN || code == EHOSTDOWN || code == EHOSTUNREACH || code == ENETUNREACH ||
           code == ENOPROTOOPT || code == EPERM;
}

// The kernel goes on to connect clients until the listener is closed, and then resets those that
// were not accepted: they cannot know whether their request was read. With this filter it drops
// each SYN instead. The client sends it again a second later, and is refused before it has said
// anything. Where there are no filters, that moment stays open.
void begin_no_handshake(int descriptor) noexcept {
    constexpr unsigned flags_at = 13; // In the TCP header (RFC 9293, 3.1).
    constexpr unsigned syn = 0x02;
    constexpr unsigned ack = 0x10;
    std::array<sock_filter, 5> steps{{
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, flags_at},
        {BPF_ALU | BPF_AND | BPF_K, 0, 0, syn | ack},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, syn},
        {BPF_RET | BPF_K, 0, 0, 0},   // Drop it,
        {BPF_RET | BPF_K, 0, 0, ~0U}, // or keep all of it.
    }};
    const sock_fprog filter{steps.size(), steps.data()};
    ::setsockopt(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

} // namespace

tcp::endpoint claim_endpoint(tcp::endpoint wanted) {
    // Without SO_REUSEPORT the kernel refuses a port on which another socket listens, even one that
    // would share it. Binding is enough: a client that connected to the probe would be reset by its
    // end.
    asio::io_context loop;
    tcp::acceptor probe{loop};
    probe.open(wanted.protocol());
    probe.set_option(tcp::acceptor::reuse_address(true));
    probe.bind(wanted);
    return probe.local_endpoint();
}

listener::listener(
    asio::io_context& loop, const tcp::endpoint& at, const connection_gate& gate, probes& counters
)
    : acceptor_(loop), pause_(loop), gate_(gate), probes_(counters) {
    listen_on(at);
}

void listener::limit_initial_window(std::size_t memory_budget_bytes) noexcept {
    constexpr std::size_t kibibyte = 1024;
    const std::size_t buffer_bytes = std::max(32 * kibibyte, memory_budget_bytes / kibibyte);
    if (buffer_bytes >= 128 * kibibyte) return; // That is the kernel's default.
    constexpr int buffer_lock = 72;             // SO_BUF_LOCK, which older headers lack.
    const int unlocked = 0;
    // The kernel doubles the value, and stops tuning a buffer that was set.
    const auto bytes = static_cast<int>(buffer_bytes / 2);
    const int socket = acceptor_.native_handle();
    if (::setsockopt(socket, SOL_SOCKET, buffer_lock, &unlocked, sizeof unlocked) != 0) return;
    ::setsockopt(socket, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
    // On newer kernels, that also caps the window and its scale for the life of each connection.
    const int largest_window = 65'535 << 14;
    ::setsockopt(socket, IPPROTO_TCP, TCP_WINDOW_CLAMP, &largest_window, sizeof largest_window);
    ::setsockopt(socket, SOL_SOCKET, buffer_lock, &unlocked, sizeof unlocked);
}

void listener::listen_on(const tcp::endpoint& at) {
    acceptor_.open(at.protocol());
    acceptor_.set_option(tcp::acceptor::reuse_address(true));
    const int on = 1;
    if (::setsockopt(acceptor_.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0) {
        throw boost::system::system_error{errno, boost::system::system_category(), "SO_REUSEPORT"};
    }
    close_on_exec(acceptor_.native_handle());
    ask_for_signs_of_life(acceptor_.native_handle());
    acceptor_.bind(at);
    acceptor_.listen();
}

listener::listener(
    asio::io_context& loop, const listen_address& at, const connection_gate& gate, probes& counters
)
    : acceptor_(loop), pause_(loop), gate_(gate), probes_(counters),
      is_inherited_(at.is_inherited) {
    if (at.descriptor < 0) {
        listen_on(at.endpoint);
        return;
    }
    const int own = ::fcntl(at.descriptor, F_DUPFD_CLOEXEC, 0);
    if (own < 0) throw boost::system::system_error{errno, boost::system::system_category(), "dup"};
    ask_for_signs_of_life(own);
    acceptor_.assign(tcp::v4(), own);
}

asio::awaitable<void> listener::run(handler accepted) {
    auto failure_pause = failure_pause_min;
    while (!is_stopping_) {
        if (!gate_.has_room()) {
            co_await pause(full_house_pause);
            continue;
        }
        auto result = co_await acceptor_.async_accept(nothrow);
        auto& [ec, socket] = result;
        if (!ec) {
            failure_pause = failure_pause_min;
            hand_over(accepted, std::move(socket));
            if (gate_.is_crowded()) co_await pause(crowded_pause);
            continue;
        }
        if (is_stopping_) break;
        if (is_of_the_peer(ec)) continue;
        probes_.accept_failed();
        tell_of_failure(ec);
        // Out of descriptors or memory: the listener stays readable, so going on at once would
        // spin.
        co_await pause(failure_pause);
        failure_pause = std::min(failure_pause * 2, failure_pause_max);
    }
    if (!is_inherited_) {
        begin_no_handshake(acceptor_.native_handle());
        co_await pause(last_handshakes_time);
    }
    take_last(accepted);
}

// Clients that are connected by now may have sent a request, and the close would reset them.
void listener::take_last(const handler& accepted) {
    error_code ec;
    acceptor_.non_blocking(true, ec);
    while (!ec && !is_inherited_) {
        tcp::socket socket = acceptor_.accept(ec);
        if (!ec) hand_over(accepted, std::move(socket));
    }
    acceptor_.close(ec);
}

asio::awaitable<void> listener::pause(std::chrono::microseconds time) {
    pause_.expires_after(time);
    // Cut short by stop(); the caller looks whether it still listens.
    co_await pause_.async_wait(nothrow);
}

void listener::tell_of_failure(const error_code& ec) {
    const auto now = std::chrono::steady_clock::now();
    if (told_at_ != std::chrono::steady_clock::time_point{} && now - told_at_ < telling_interval) {
        return;
    }
    told_at_ = now;
    log::write(
        log::level::warning, "net", "cannot accept connections; retrying", {{"error", ec.message()}}
    );
}

void listener::hand_over(const handler& accepted, tcp::socket socket) {
    try {
        close_on_exec(socket.native_handle());
        accepted(std::move(socket));
    } catch (const std::exception& fault) {
        // One connection is lost, not the listener.
        log::write(
            log::level::error, "net", "cannot serve a connection", {{"error", fault.what()}}
        );
    }
}

void listener::stop() {
    is_stopping_ = true;
    error_code ignored;
    acceptor_.cancel(ignored);
    pause_.cancel();
}

} // namespace streamld::net
