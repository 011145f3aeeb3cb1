#pragma once
// TLS of one connection, between its bytes and the socket: takes and gives records, and sends or
// reads nothing itself. Owned by the wire; single thread.

#include "base/memory_budget.hpp"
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
    static constexpr std::size_t record_text_max = std::size_t{16} * 1024; // RFC 8446, 5.1

    tls_stream(const tls_identity& ours, bool offers_http2, memory_budget* budget = nullptr);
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

    /// Call this before records_of(). Returns true if the socket must be writable before
    /// `text_bytes` are encrypted, because records that it refuses would take too much memory.
    [[nodiscard]] bool plan_records(std::size_t text_bytes);

    [[nodiscard]] bool has_budget() const noexcept { return memory_.budget() != nullptr; }

    /// Counts the unsent records in the memory budget, until they have been sent.
    void count_unsent() noexcept;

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
    memory_charge memory_;
    unsigned long error_code_ = 0;
    bool is_memory_short_ = false; // Only one record is made at a time.
    bool has_ended_ = false;
    bool has_failed_ = false;
};

} // namespace streamld::net
