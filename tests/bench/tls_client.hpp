// The client side of one TLS connection. It writes to the socket itself, but its owner receives,
// so that io_uring can be used. It offers only TLS 1.3, X25519 and AES-128-GCM, so every server has
// the same work. It does not verify the certificate, because the benchmarks stay on loopback.
#pragma once

#include <memory>
#include <openssl/ssl.h>
#include <string>
#include <string_view>

namespace streamld::bench {

class tls_client {
public:
    // Starts the handshake on a connected socket. The server must agree to `protocol`.
    tls_client(int socket, std::string protocol);

    bool is_established() const { return is_established_; }

    // Continues the handshake, and returns any plaintext. The result is valid until the next call.
    std::string_view decrypt(std::string_view records);

    // Waits until the socket has accepted everything. The handshake must be complete.
    void send(std::string_view plaintext);

private:
    void continue_handshake();
    bool has_succeeded(int result) const;
    void flush();

    int socket_;
    std::string protocol_;
    std::unique_ptr<SSL, decltype(&SSL_free)> session_;
    std::string plaintext_;
    bool is_established_ = false;
};

} // namespace streamld::bench
