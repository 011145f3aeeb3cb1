// A WebSocket connection on one end of a socket pair: its handshake, and the frames of its client.
#include "fuzz/oracle.hpp"
#include "fuzz/targets.hpp"
#include "net/http_connection.hpp"
#include "net/websocket/connection.hpp"
#include "store/common/json_text.hpp"

#include <boost/asio/co_spawn.hpp>

#include <array>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

namespace streamld::fuzz {

namespace {

struct websocket_result {
    std::string response;
    std::vector<std::string> messages;
    bool has_compression = false;
    bool has_protocol_error = false;
};

class websocket_peer {
public:
    explicit websocket_peer(std::string_view fields) {
        require(
            ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets_.data()) == 0,
            "sockets open"
        );
        boost::asio::co_spawn(loop_, serve(), [this](const std::exception_ptr& failure) {
            require(!failure, "the connection does not throw");
            has_ended_ = true;
        });
        send(
            "GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: websocket\r\n" +
            std::string(fields) + "\r\n\r\n"
        );
    }

    void send(std::string_view bytes) {
        ::send(sockets_[1], bytes.data(), bytes.size(), MSG_NOSIGNAL);
        run();
    }

    void start_close() { connection_.start_close({1012, ending::shutdown}, "restart"); }

    websocket_result disconnect() {
        ::shutdown(sockets_[1], SHUT_WR);
        run();
        require(has_ended_, "the connection ends with its input");
        ::close(sockets_[1]);
        watchdog_.stop();
        return result_;
    }

private:
    void run() {
        loop_.restart();
        while (loop_.poll() > 0) {
        }
        std::array<char, 4096> buffer{};
        const auto size = ::read(sockets_[1], buffer.data(), buffer.size());
        if (size > 0) result_.response.append(buffer.data(), size);
    }

    boost::asio::awaitable<void> serve() {
        using boost::asio::ip::tcp;
        constexpr std::size_t message_limit = 200;
        auto http = std::make_unique<net::http_connection>(
            tcp::socket(loop_, tcp::v4(), sockets_[0]), context_
        );
        const auto state = co_await http->read_head();
        if (state != net::head_state::ready) co_return;
        const std::string subprotocol;
        const auto rejection = co_await connection_.accept(http->current(), subprotocol, true);
        if (rejection) co_return;
        require(
            http->current().find("Sec-WebSocket-Key").value_or("").size() == 24,
            "a handshake has a key"
        );
        connection_.attach(std::move(http));
        connection_.set_message_limit(message_limit);
        for (;;) {
            const bool has_message = co_await connection_.read();
            if (!has_message) break;
            require(!connection_.out().is_closed(), "no message is read after a close frame");
            require(connection_.message().size() <= message_limit, "a message is within the limit");
            require(store::is_utf8(connection_.message()), "a message is UTF-8");
            result_.messages.push_back(connection_.message());
        }
        result_.has_compression = connection_.has_compression();
        result_.has_protocol_error = connection_.out().why_closed() == ending::protocol_error;
        connection_.send_reply("late");
        co_await connection_.shutdown();
    }

    boost::asio::io_context loop_{1};
    turn turn_{loop_};
    watchdog watchdog_{loop_, std::chrono::hours{1}};
    probes probes_;
    net::sender sender_{turn_, probes_, false};
    net::connection_limits limits_;
    net::connection_context context_{turn_, watchdog_, probes_, sender_, limits_};
    net::websocket_connection connection_{loop_};
    std::array<int, 2> sockets_{};
    websocket_result result_;
    bool has_ended_ = false;
};

/// Returns true if the output ends with a close frame. All frames of these targets are short.
bool check_server_frames(std::string_view output) {
    take_part(output, "\r\n\r\n");
    bool has_closed = false;
    while (!output.empty()) {
        require(!has_closed, "nothing follows the close frame");
        const auto header = take_bytes(output, 2);
        const std::size_t length = static_cast<unsigned char>(header.at(1));
        require(length <= 125 && take_bytes(output, length).size() == length, "frames are whole");
        has_closed = header[0] == '\x88';
    }
    return has_closed;
}

} // namespace

bool try_websocket_handshake(std::string_view input) {
    const auto result = websocket_peer(take_part(input, "\r\n\r\n")).disconnect();
    std::string_view response = result.response;
    require(
        result.has_compression ==
            contains(response, "server_no_context_takeover; client_no_context_takeover"),
        "compression has no context takeover",
        response
    );
    take_part(response, "server_max_window_bits=");
    require(
        response.empty() || response.starts_with("15\r\n"), "the server keeps its window", response
    );
    return contains(result.response, "HTTP/1.1 101 ");
}

bool try_websocket_frames(std::string_view input) {
    std::string fields = "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
    if (take_bytes(input, 1) == "z") fields += "\r\nSec-WebSocket-Extensions: permessage-deflate";
    const auto run = [&fields](arrival bytes) {
        websocket_peer peer(fields);
        while (bytes.bytes_left() > 0)
            peer.send(bytes.next());
        auto result = peer.disconnect();
        require(
            check_server_frames(result.response) || !result.has_protocol_error,
            "an error gets a close frame"
        );
        return result;
    };
    const auto whole = run(arrival::whole(input));
    require(
        whole.messages == run(arrival::in_pieces(input)).messages, "splitting changes no message"
    );

    websocket_peer interrupted(fields);
    interrupted.send(take_bytes(input, input.size() / 2));
    interrupted.start_close();
    interrupted.send(input);
    require(check_server_frames(interrupted.disconnect().response), "a close sends its frame");
    return !whole.has_protocol_error && !whole.messages.empty();
}

} // namespace streamld::fuzz
