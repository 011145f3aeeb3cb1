#include "bench/tls_client.hpp"

#include "bench/socket.hpp"

#include <array>
#include <openssl/err.h>
#include <stdexcept>
#include <utility>

namespace streamld::bench {

namespace {

SSL_CTX* client_context() {
    static SSL_CTX* const context = [] {
        SSL_CTX* const created = SSL_CTX_new(TLS_client_method());
        SSL_CTX_set_min_proto_version(created, TLS1_3_VERSION);
        SSL_CTX_set_ciphersuites(created, "TLS_AES_128_GCM_SHA256");
        // Otherwise, the system's configuration selects the group. P-384, for example, costs the
        // server about 4 KB more per connection.
        SSL_CTX_set1_groups_list(created, "X25519");
        return created;
    }();
    return context;
}

} // namespace

tls_client::tls_client(int socket, std::string protocol)
    : socket_(socket), protocol_(std::move(protocol)),
      session_(SSL_new(client_context()), &SSL_free) {
    const auto offer = static_cast<char>(protocol_.size()) + protocol_;
    const auto* offer_bytes = reinterpret_cast<const unsigned char*>(offer.data());
    SSL_set_alpn_protos(session_.get(), offer_bytes, offer.size());
    SSL_set_bio(session_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    continue_handshake();
}

void tls_client::continue_handshake() {
    is_established_ = has_succeeded(SSL_connect(session_.get()));
    flush();
    if (!is_established_) return;
    const unsigned char* selected = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(session_.get(), &selected, &size);
    if (size == 0 && protocol_ == "http/1.1") return; // The default of a server without ALPN.
    if (std::string_view(reinterpret_cast<const char*>(selected), size) != protocol_)
        throw std::runtime_error("the server did not select " + protocol_);
}

std::string_view tls_client::decrypt(std::string_view records) {
    BIO* const input = SSL_get_rbio(session_.get());
    BIO_write(input, records.data(), static_cast<int>(records.size()));
    if (!is_established_) continue_handshake();
    plaintext_.clear();
    // The buffer holds a whole record, so OpenSSL retains no plaintext between reads.
    thread_local std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> buffer;
    while (BIO_ctrl_pending(input) > 0) {
        const int size = SSL_read(session_.get(), buffer.data(), buffer.size());
        if (has_succeeded(size)) plaintext_.append(buffer.data(), size);
    }
    return plaintext_;
}

void tls_client::send(std::string_view plaintext) {
    if (SSL_write(session_.get(), plaintext.data(), static_cast<int>(plaintext.size())) <= 0)
        throw std::runtime_error("a TLS write failed");
    flush();
}

// Returns false if OpenSSL needs more input, and throws for any other failure.
bool tls_client::has_succeeded(int result) const {
    if (result > 0) return true;
    if (SSL_get_error(session_.get(), result) == SSL_ERROR_WANT_READ) return false;
    const char* const reason = ERR_reason_error_string(ERR_get_error());
    throw std::runtime_error(reason != nullptr ? reason : "the server closed a TLS connection");
}

void tls_client::flush() {
    BIO* const output = SSL_get_wbio(session_.get());
    char* records = nullptr;
    const auto size = BIO_get_mem_data(output, &records);
    send_all(socket_, {records, static_cast<std::size_t>(size)});
    BIO_reset(output);
}

} // namespace streamld::bench
