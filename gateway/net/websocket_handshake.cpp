#include "net/websocket_handshake.hpp"

#include "base/ascii.hpp"
#include "store/common/encoding.hpp"

#include <array>
#include <openssl/sha.h>

namespace streamld::net {

namespace {

// 16 bytes in base64 (RFC 6455, 4.2.1).
bool is_websocket_key(std::string_view key) noexcept {
    return key.size() == 24 && key.ends_with("==") && is_alphanumeric_or("+/", key.substr(0, 22));
}

} // namespace

std::optional<refusal> upgrade_fault(const request& head) {
    if (!head.wants_upgrade) {
        return refusal{
            426,
            "This path requires a WebSocket handshake: HTTP/1.1 with Upgrade: websocket and "
            "Connection: Upgrade."};
    }
    if (head.method != "GET") return refusal{400, "A WebSocket handshake must be a GET request."};
    if (head.has_body) return refusal{400, "A WebSocket handshake must not have a body."};
    if (head.count("Sec-WebSocket-Version") != 1 || *head.find("Sec-WebSocket-Version") != "13") {
        return refusal{426, "Send Sec-WebSocket-Version: 13."};
    }
    if (head.count("Sec-WebSocket-Key") != 1 ||
        !is_websocket_key(*head.find("Sec-WebSocket-Key"))) {
        return refusal{400, "Send one Sec-WebSocket-Key: 16 random bytes in base64."};
    }
    return std::nullopt;
}

std::string websocket_accept(std::string_view key) {
    std::string text{key};
    text += "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
    SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
    return store::to_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::string
upgrade_answer(std::string_view key, std::string_view subprotocol, std::string_view extensions) {
    std::string answer = "HTTP/1.1 101 Switching Protocols\r\n"
                         "Upgrade: websocket\r\n"
                         "Connection: upgrade\r\n"
                         "Sec-WebSocket-Accept: ";
    answer += websocket_accept(key);
    answer += "\r\nServer: streamld\r\n";
    const auto append_header = [&answer](std::string_view name, std::string_view value) {
        if (!value.empty()) answer.append(name).append(": ").append(value).append("\r\n");
    };
    append_header("Sec-WebSocket-Protocol", subprotocol);
    append_header("Sec-WebSocket-Extensions", extensions);
    answer += "\r\n";
    return answer;
}

} // namespace streamld::net
