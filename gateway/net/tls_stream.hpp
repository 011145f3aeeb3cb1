#pragma once
// TLS of one connection, between its bytes and the socket: takes and gives records, and sends or
// reads nothing itself. Owned by the wire; single thread.

#include "net/tls_identity.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <sys/uio.h>

namespace streamld::net {

class tls_stream {
public:
    tls_stream(const tls_identity& ours, bool offers_http2);
    ~tls_stream();
    tls_stream(const tls_stream&) = delete;
    tls_stream& operator=(const tls_stream&) = delete;

    // ---------------------------------------------------------------- what comes

    /// All that the records say, with what came before, is added to `text`: nothing stays behind
    /// but the beginning of a record.
    void take(std::string_view records, std::string& text);

    /// Of that, what nobody has received yet. For who reads the connection.
    std::string unread;

    /// Is the handshake over?
    [[nodiscard]] bool is_ready() const noexcept;
    [[nodiscard]] bool has_negotiated_http2() const noexcept;

    /// The name that the client asked for (SNI), or an empty view.
    [[nodiscard]] std::string_view server_name() const noexcept;
    [[nodiscard]] bool has_certificate_for(std::string_view host) const noexcept;

    /// Nothing more comes: the client has said so (close_notify), or has broken the protocol.
    [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }

    /// OpenSSL's description of why the client's records were refused; empty if none were.
    [[nodiscard]] std::string_view error() const noexcept;

    /// Did the client begin with something else than TLS? Ask about its first bytes.
    [[nodiscard]] static bool is_plain_http(std::string_view first) noexcept;

    // ---------------------------------------------------------------- what leaves

    /// The records that leave next, if need be of the beginning of `text`.
    [[nodiscard]] iovec records_of(std::span<const iovec> text) noexcept;

    /// What is left of records that were made: the handshake's, alerts, tickets, text.
    [[nodiscard]] std::string_view unsent() const noexcept {
        return std::string_view{records_}.substr(sent_);
    }

    /// So many bytes of the records have left. Returns how many of the text have: none before the
    /// last byte of its records.
    std::size_t note_sent(std::size_t bytes) noexcept;

    /// Of the text, in records that have not left altogether.
    [[nodiscard]] std::size_t text_under_way() const noexcept { return text_under_way_; }

    /// Text can no longer be sent.
    [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }

    /// Adds the record that tells the client that nothing was cut off (close_notify).
    void say_goodbye() noexcept;

private:
    struct socket_side; // What OpenSSL takes for its socket.

    std::size_t encrypt(std::span<const iovec> text) noexcept;
    bool write(const char* text, std::size_t bytes) noexcept;

    std::unique_ptr<ssl_st, session_deleter> session_;
    std::string_view arrived_; // While take() runs: not yet read by OpenSSL.
    std::string records_;      // To the client, from sent_ on.
    std::size_t sent_ = 0;
    std::size_t text_under_way_ = 0;
    unsigned long error_code_ = 0;
    bool has_ended_ = false;
    bool has_failed_ = false;
};

} // namespace streamld::net
