#include "net/wire.hpp"

#include "base/nothrow.hpp"
#include "net/tls_stream.hpp"

#include <algorithm>
#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <utility>

namespace streamld::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::size_t waiting_bytes = 1024;

ssize_t receive_now(int socket, std::size_t bytes_max) noexcept {
    return ::recv(socket, scratch::get(), bytes_max, MSG_DONTWAIT);
}

// Nothing was read: may something come later?
bool may_come(ssize_t outcome) noexcept {
    return outcome < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR);
}

} // namespace

char* scratch::get() noexcept {
    static thread_local char buffer[bytes];
    return buffer;
}

wire::wire(tcp::socket connected, const connection_context& lent)
    : socket(std::move(connected)), out(socket, lent.shard_sender, lent.limits.outbox_high_water),
      context(lent), peer_(socket.native_handle()),
      member_(lent.shard_watchdog, [this](clock::time_point now) { tick(now); }) {
    error_code ignored; // The peer may be gone already; the first read will tell.
    socket.set_option(tcp::no_delay(true), ignored);
    const int high_water = context.limits.kernel_high_water;
    ::setsockopt(
        socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &high_water, sizeof high_water
    );
    if (context.identity != nullptr) begin_tls(*context.identity);
    context.shard_probes.connection_opened();
}

wire::~wire() {
    // One that was only idle ends here.
    if (tls_ && !out.is_closed() && out.pending_bytes() == 0) say_goodbye_now();
    context.shard_probes.connection_closed();
}

asio::awaitable<wire::received> wire::receive(std::string& into, std::size_t bytes_max) {
    return tls_ ? receive_secured(into, bytes_max) : receive_bytes(into, bytes_max);
}

asio::awaitable<wire::received> wire::receive_bytes(std::string& into, std::size_t bytes_max) {
    if (has_timed_out_) co_return received::timed_out;
    auto reading = begin_read(into, bytes_max);
    const auto result = co_await std::move(reading);
    co_return end_read(into, bytes_max, result);
}

asio::mutable_buffer wire::extend(std::string& into, std::size_t bytes_max) {
    // A read with a little room costs one system call a request, where waiting and then reading
    // costs three; a connection that waits holds no more than that.
    const auto used = into.size();
    into.resize(std::min(used + bytes_max, used + waiting_bytes));
    return asio::buffer(into) + used;
}

wire::received wire::end_read(
    std::string& into, std::size_t bytes_max, const std::tuple<error_code, std::size_t>& result
) {
    const auto& [ec, read] = result;
    const auto room = std::min(bytes_max, waiting_bytes);
    const auto used = into.size() - room;
    into.erase(used + read);
    // What has arrived by now counts, also where the deadline came first: a request that met the
    // end of its connection's idle time, or of the gateway's, is answered.
    const bool may_hold_more = has_timed_out_ ? read == 0 : read == room && room < bytes_max;
    if (ec && !has_timed_out_) return received::left;
    if (may_hold_more) {
        const auto more =
            receive_now(socket.native_handle(), std::min(bytes_max - read, scratch::bytes));
        if (more > 0) into.append(scratch::get(), static_cast<std::size_t>(more));
    }
    return into.size() > used ? received::more : received::timed_out;
}

asio::awaitable<wire::received> wire::wait_readable() {
    if (has_timed_out_) co_return received::timed_out;
    const auto [ec] = co_await socket.async_wait(tcp::socket::wait_read, nothrow);
    if (has_timed_out_) co_return received::timed_out;
    co_return ec ? received::left : received::more;
}

wire::arrival wire::read_now(std::size_t bytes_max) noexcept {
    if (tls_ && !tls_->unread.empty()) return give_unread();
    const auto n = receive_now(
        socket.native_handle(), std::min(bytes_max, tls_ ? records_bytes_max : scratch::bytes)
    );
    if (n <= 0) return arrival{{}, !may_come(n)};
    const std::string_view came{scratch::get(), static_cast<std::size_t>(n)};
    return tls_ ? read_records(came) : arrival{came, false};
}

std::size_t wire::available() noexcept {
    error_code ignored; // The next read reports it.
    const std::size_t decrypted = tls_ ? tls_->unread.size() : 0;
    return std::min(decrypted + socket.available(ignored), scratch::bytes);
}

void wire::wait_for(std::size_t bytes) noexcept {
    if (tls_) return;
    // More would make the kernel's buffer grow.
    const int least = static_cast<int>(std::min(bytes, std::size_t{16} * 1024));
    if (std::exchange(least_bytes_, least) == least) return;
    ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_RCVLOWAT, &least, sizeof least);
}

std::chrono::milliseconds wire::silence() noexcept {
    tcp_info found{};
    socklen_t bytes = sizeof found;
    // A Unix socket does not know it, and wakes us for each piece.
    const bool is_known =
        ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &found, &bytes) == 0;
    return std::chrono::milliseconds{is_known ? found.tcpi_last_data_recv : 0};
}

void wire::set_deadline(clock::time_point at) noexcept {
    deadline_ = at;
    has_timed_out_ = false;
}

void wire::expire() noexcept {
    deadline_ = clock::time_point::max();
    has_timed_out_ = true;
    error_code ignored;
    socket.cancel(ignored);
}

void wire::tick(clock::time_point now) {
    if (now >= deadline_) expire();
    if (peer_.has_vanished(now, out.last_push())) {
        out.close(ending::timed_out);
        expire();
    }
    evict_if_stalled(out.held_bytes());
    if (on_tick) on_tick(now);
    if (out.is_stuck(now, context.limits.write_timeout)) out.close(ending::stuck);
}

void wire::evict_if_stalled(std::size_t held_bytes) noexcept {
    if (!context.evicts(out.stuck_since(), held_bytes)) return;
    error_code ignored; // After an orderly close, the kernel would keep the unsent data.
    socket.set_option(tcp::socket::linger(true, 0), ignored);
    out.close(ending::stuck);
    expire();
}

asio::awaitable<void> wire::end_gently() {
    bool all_sent = co_await out.drained();
    out.seal(ending::finished);
    if (all_sent && tls_) all_sent = co_await say_goodbye();
    if (all_sent && socket.is_open()) {
        error_code ec;
        socket.shutdown(tcp::socket::shutdown_send, ec);
        if (!ec) co_await linger();
    }
    abort();
}

asio::awaitable<void> wire::linger() {
    const auto end = clock::now() + context.limits.linger_total_timeout;
    std::size_t discarded_bytes = 0;
    while (discarded_bytes < context.limits.linger_bytes_max) {
        set_deadline(std::min(clock::now() + context.limits.linger_timeout, end));
        const auto outcome = co_await wait_readable();
        if (outcome != received::more) break;
        const auto unwanted = read_now();
        if (unwanted.has_left) break;
        discarded_bytes += unwanted.bytes.size();
    }
    clear_deadline();
}

void wire::abort() noexcept {
    out.close(ending::shutdown);
    error_code ignored;
    socket.close(ignored);
}

} // namespace streamld::net
