// The bare loops: a server that does nothing but give what is posted to all who listen, with the
// bytes that streamld would send. It stores nothing, checks nothing and knows one stream.
#include "bench/broadcaster.hpp"
#include "bench/clock.hpp"
#include "bench/http.hpp"
#include "bench/process_probe.hpp"
#include "bench/workloads.hpp"

#include <csignal>
#include <cstdio>
#include <stdexcept>

namespace streamld::bench {

namespace {

std::string
replication_frame(const std::string& stream, std::uint64_t number, std::string_view payload) {
    const auto digits = std::to_string(number);
    std::string text = R"({"@type":"ReplicationFrame","cursor":)" + digits;
    text.append(R"(,"event":{"@type":"EventEnvelope","streamId":")").append(stream);
    text.append(R"(","sequence":)").append(digits);
    text.append(
            R"(,"isSnapshot":false,"createdAt":1796094132,"createdAtMs":1796094132184,"payload":)"
    )
        .append(payload);
    return text.append("}}");
}

std::string to_websocket(std::string_view text) {
    std::string frame("\x81", 1);
    const auto wide = text.size() > 65535;
    frame.push_back(text.size() < 126 ? static_cast<char>(text.size()) : wide ? '\x7f' : '\x7e');
    const auto width = text.size() < 126 ? 0 : wide ? 8 : 2;
    for (int at = width - 1; at >= 0; --at)
        frame.push_back(static_cast<char>(text.size() >> (8 * at) & 255));
    return frame.append(text);
}

std::string to_sse(std::uint64_t number, std::string_view text) {
    const auto id = std::to_string(number) + ".56025f6640fd8636";
    return "id: " + id + "\ndata: " + std::string(text) + "\n\n";
}

constexpr std::string_view websocket_head =
    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
    "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n";
constexpr std::string_view sse_head =
    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n";

class bare_server {
public:
    bare_server(const address& own, sending how)
        : listener_(listen_on(own)), websockets_(how, poller_), sse_(how, poller_) {
        poller_.add(listener_.get(), EPOLLIN, static_cast<std::uint64_t>(listener_.get()));
    }

    void run() {
        for (;;) {
            for (const auto& ready : poller_.wait(-1)) {
                const auto fd = static_cast<int>(ready.data.u64);
                if (fd == listener_.get())
                    accept_all(listener_, poller_, connections_);
                else
                    serve(fd, ready.events);
            }
            websockets_.flush();
            sse_.flush();
        }
    }

private:
    void serve(int fd, std::uint32_t events) {
        try {
            if ((events & EPOLLOUT) != 0) {
                websockets_.on_writable(fd);
                sse_.on_writable(fd);
            }
            if ((events & ~static_cast<std::uint32_t>(EPOLLOUT)) != 0) receive(fd);
        } catch (const std::runtime_error&) { // It has gone.
            websockets_.remove(fd);
            sse_.remove(fd);
            connections_.erase(fd);
        }
    }

    void receive(int fd) {
        auto& received = connections_[fd].received;
        received.append(receive_some(fd, buffer_));
        while (const auto request = first_request(received)) {
            answer(fd, *request);
            received.erase(0, request->size());
        }
    }

    void answer(int fd, const http_request& request) {
        if (request.head.starts_with("POST ")) {
            send_some(fd, http_created);
            if (request.stream == stream_) broadcast(request.body);
            return;
        }
        stream_ = request.stream;
        if (request.head.find("Upgrade: websocket") != std::string_view::npos) {
            send_some(fd, websocket_head);
            websockets_.add(fd);
            has_websockets_ = true;
        } else {
            send_some(fd, sse_head);
            sse_.add(fd);
            has_sse_ = true;
        }
    }

    void broadcast(std::string_view payload) {
        const auto text = replication_frame(stream_, ++head_, payload);
        if (has_websockets_) websockets_.send(to_websocket(text));
        if (has_sse_) sse_.send(to_sse(head_, text));
    }

    poller poller_;
    descriptor listener_;
    broadcaster websockets_;
    broadcaster sse_;
    bool has_websockets_ = false;
    bool has_sse_ = false;
    std::uint64_t head_ = 0;
    std::string stream_;
    http_connections connections_;
    std::array<char, 1 << 16> buffer_{};
};

sending sending_named(const std::string& name) {
    if (name == "each") return sending::each;
    if (name == "together") return sending::together;
    if (name == "uring") return sending::uring;
    throw std::runtime_error("--sending is each, together or uring");
}

} // namespace

void run_bare_server(options& given) {
    pin_to_core(static_cast<int>(given.number("cpu", -1)));
    raise_file_limit();
    const address own{"127.0.0.1", static_cast<std::uint16_t>(given.number("port", 8080))};
    const auto how = sending_named(given.text("sending", "each"));
    given.check_all_known();
    bare_server server(own, how);
    std::printf("listening on http://%s:%d\n", own.host.c_str(), own.port);
    std::fflush(stdout);
    server.run();
}

} // namespace streamld::bench
