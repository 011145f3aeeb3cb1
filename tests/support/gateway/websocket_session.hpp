#pragma once
// A WebSocket session that notes the texts it reads, and a client made of raw frames.

#include "base/websocket_frame.hpp"
#include "net/http_connection.hpp"
#include "net/websocket/connection.hpp"
#include "support/gateway/loopback.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::tests {

/// "018a" becomes two bytes.
inline std::string from_hex(std::string_view hex) {
    std::string bytes;
    for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
        bytes.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
    }
    return bytes;
}

/// A frame of a client, masked with zeros; payloads below 64 KiB.
inline std::string client_frame(int first_byte, std::string_view payload) {
    std::string frame;
    append_text_frame_header(frame, payload.size());
    frame[0] = static_cast<char>(first_byte);
    frame[1] = static_cast<char>(frame[1] | 0x80);
    frame.append(4, '\0');
    frame += payload;
    return frame;
}

/// What the server sent behind its handshake, taken apart.
struct server_frame {
    int first_byte = 0;
    std::string payload;

    [[nodiscard]] int close_code() const {
        if (payload.size() < 2) return 0;
        return static_cast<unsigned char>(payload[0]) * 256 +
               static_cast<unsigned char>(payload[1]);
    }
};

class websocket_session {
public:
    static constexpr std::size_t message_bytes_max = 1000;

    shard_loop shard;
    net::connection_limits limits;
    net::connection_context context{
        shard.shard_turn, shard.dog, shard.counters, shard.ways_out, limits};
    loopback peers;
    std::unique_ptr<net::http_connection> http;
    std::unique_ptr<net::websocket_connection> socket;
    std::string subprotocol;
    std::vector<std::string> texts;
    bool is_over = false;
    bool may_deflate = false;
    std::function<void()> at_the_end; // Before the peer's close is answered.

    explicit websocket_session(int buffer_bytes = 0)
        : peers(shard, buffer_bytes),
          http(std::make_unique<net::http_connection>(std::move(peers.server), context)) {
        limits.close_timeout = std::chrono::milliseconds{100};
        limits.linger_timeout = std::chrono::milliseconds{100};
        shard.children.spawn("session", serve());
    }

    ~websocket_session() {
        if (http) http->abort();
        shard.settle(); // An upgrade under way comes to its end.
        if (socket) socket->abort();
        shard.until([this] { return shard.children.size() == 0; });
    }

    static std::string handshake(std::string_view extra = "Connection: Upgrade\r\n") {
        return "GET /replication HTTP/1.1\r\nHost: h\r\nUpgrade: WebSocket\r\n" +
               std::string(extra) +
               "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    }

    bool open() {
        return peers.send(handshake()) && peers.until_received("\r\n\r\n") &&
               shard.until([this] { return socket != nullptr; });
    }

    /// All whole frames so far.
    std::vector<server_frame> frames() {
        peers.read();
        const auto head_end = peers.received.find("\r\n\r\n");
        std::vector<server_frame> found;
        if (head_end == std::string::npos) return found;
        std::string_view rest = std::string_view(peers.received).substr(head_end + 4);
        while (rest.size() >= 2) {
            std::size_t length = static_cast<unsigned char>(rest[1]);
            std::size_t head_bytes = 2;
            if (length == 126) {
                head_bytes = 4;
                if (rest.size() < head_bytes) break;
                length = static_cast<unsigned char>(rest[2]) * 256U +
                         static_cast<unsigned char>(rest[3]);
            }
            if (rest.size() < head_bytes + length) break;
            found.push_back(
                {static_cast<unsigned char>(rest[0]), std::string(rest.substr(head_bytes, length))}
            );
            rest.remove_prefix(head_bytes + length);
        }
        return found;
    }

    /// Waits for a frame that begins so.
    bool until_frame(int first_byte) {
        return shard.until([&] { return last_frame(first_byte) != nullptr; });
    }

    const server_frame* last_frame(int first_byte) {
        seen_ = frames();
        for (const auto& each : seen_) {
            if (each.first_byte == first_byte) return &each;
        }
        return nullptr;
    }

    int close_code() {
        const bool has_closed = until_frame(0x88);
        return has_closed ? last_frame(0x88)->close_code() : -1;
    }

    bool until_over() {
        return shard.until([&] {
            peers.read();
            return is_over;
        });
    }

private:
    boost::asio::awaitable<void> serve() {
        const auto state = co_await http->read_head();
        auto accepted = std::make_unique<net::websocket_connection>(shard.loop);
        const auto fault = co_await accepted->accept(http->current(), subprotocol, may_deflate);
        if (state != net::head_state::ready || fault) {
            net::response refused{fault ? fault->status : 400};
            http->respond(std::move(refused));
            static_cast<void>(co_await http->read_head());
            co_return;
        }
        socket = std::move(accepted);
        socket->attach(std::move(http));
        socket->set_message_limit(message_bytes_max);
        for (;;) {
            const bool has_message = co_await socket->read();
            if (!has_message) break;
            texts.push_back(socket->message());
        }
        if (at_the_end) at_the_end();
        co_await socket->shutdown();
        is_over = true;
    }

    std::vector<server_frame> seen_;
};

} // namespace streamld::tests
