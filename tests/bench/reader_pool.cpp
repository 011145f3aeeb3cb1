#include "bench/reader_pool.hpp"

#include "bench/clock.hpp"

#include <algorithm>
#include <stdexcept>

namespace streamld::bench {

namespace {

constexpr std::size_t buffer_bytes = 256 * 1024;
constexpr double open_seconds_max = 60;
constexpr unsigned opcode_pong = 10;

} // namespace

reader_pool::reader_pool(
    poller& waiting, const dialect& spoken, address server, arrival_handler handler
)
    : poller_(waiting), dialect_(spoken), server_(std::move(server)), handler_(std::move(handler)),
      readers_per_connection_(std::max<std::size_t>(server_.http2_streams, 1)),
      buffer_(buffer_bytes) {
    if (dialect_.subscribe == nullptr) throw std::runtime_error("nobody subscribes that way");
}

void reader_pool::open(
    std::size_t count, const std::string& stream, std::uint64_t after, std::size_t wave
) {
    const auto request =
        server_.http2_streams > 0 ? events_path(stream, after) : dialect_.subscribe(stream, after);
    open(std::vector(count, request), wave);
}

void reader_pool::open(std::vector<std::string> requests, std::size_t wave) {
    close();
    requests_ = std::move(requests);
    const auto count = requests_.size();
    readers_.assign(count, {});
    being_served_ = 0;
    const auto deadline = in_seconds(open_seconds_max);
    while (being_served_ < count) {
        const auto wanted = std::min(count, being_served_ + wave);
        while (connections_.size() * readers_per_connection_ < wanted) {
            const auto number = connections_.size();
            connections_.push_back({connect_to(server_, number)});
            poller_.add(connections_.back().socket.get(), EPOLLOUT, number);
        }
        for (const auto& ready : poller_.wait(100))
            if (ready.data.u64 < connections_.size()) on_ready(ready.data.u64);
        if (now_ns() > deadline)
            throw std::runtime_error(
                "only " + std::to_string(being_served_) + " of " + std::to_string(count) +
                " readers were served in time"
            );
    }
}

void reader_pool::connection::send(std::string_view bytes) {
    if (bytes.empty()) return;
    if (tls)
        tls->send(bytes);
    else
        send_all(socket.get(), bytes);
}

void reader_pool::subscribe(std::size_t number) {
    auto& self = connections_[number];
    const auto& request = requests_[number * readers_per_connection_];
    if (server_.http2_streams == 0) return self.send(request);
    const auto remaining = readers_.size() - number * readers_per_connection_;
    self.http2 =
        std::make_unique<http2_client>(request, std::min(remaining, readers_per_connection_));
    self.send(self.http2->take_output());
}

void reader_pool::on_ready(std::size_t number) {
    auto& self = connections_[number];
    if (!self.is_connected) {
        const auto* protocol = server_.http2_streams > 0 ? "h2" : "http/1.1";
        if (server_.has_tls)
            self.tls = std::make_unique<tls_client>(self.socket.get(), protocol);
        else
            subscribe(number);
        self.is_connected = true;
        poller_.change(self.socket.get(), EPOLLIN, number);
        return;
    }
    const auto bytes = receive_some(self.socket.get(), buffer_);
    if (!bytes.empty()) take(number, bytes);
}

std::vector<int> reader_pool::hand_over() {
    std::vector<int> fds;
    for (const auto& one : connections_) {
        poller_.remove(one.socket.get());
        fds.push_back(one.socket.get());
    }
    return fds;
}

void reader_pool::take(std::size_t number, std::string_view bytes) {
    auto& self = connections_[number];
    if (self.tls) {
        const bool was_established = self.tls->is_established();
        bytes = self.tls->decrypt(bytes);
        if (!was_established && self.tls->is_established()) subscribe(number);
        if (bytes.empty()) return;
    }
    if (!self.http2) return take_response(number, bytes);
    for (const auto& chunk : self.http2->receive(bytes))
        take_response(number * readers_per_connection_ + chunk.subscription, chunk.body);
    self.send(self.http2->take_output());
}

// Bytes that make no whole message stay in `rest`; mostly there are none, and nothing is copied.
void reader_pool::take_response(std::size_t number, std::string_view bytes) {
    auto& self = readers_[number];
    const auto received_ns = now_ns();
    if (!self.rest.empty()) bytes = self.rest.append(bytes);
    std::size_t taken = 0;
    if (!self.is_served) {
        // The HTTP/2 client has already checked and removed the response headers.
        const bool is_http2 = server_.http2_streams > 0;
        if (!is_http2) taken = dialect_.greeting_size(bytes);
        self.is_served = is_http2 || taken != 0;
        if (self.is_served) ++being_served_;
    }
    if (self.is_served) taken += take_messages(number, bytes.substr(taken), received_ns);
    if (self.rest.empty())
        self.rest.assign(bytes.substr(taken));
    else
        self.rest.erase(0, taken);
}

std::size_t
reader_pool::take_messages(std::size_t number, std::string_view bytes, std::int64_t received_ns) {
    const auto taken = split(dialect_.reader_framing, bytes, messages_);
    for (const auto& one : messages_) {
        if (one.is_ping) {
            connections_[number].send(websocket_frame(opcode_pong, one.body));
            continue;
        }
        const auto event = stamps_.find(one.body);
        if (event) handler_({number, *event, received_ns});
    }
    return taken;
}

} // namespace streamld::bench
