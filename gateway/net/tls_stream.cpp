#include "net/tls_stream.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <new>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <utility>

namespace streamld::net {

namespace {

// Of text that is encrypted before its records have left: what a slow reader costs.
constexpr std::size_t encrypted_text_max = 4 * tls_stream::record_text_max;
// Room that is kept while nothing waits.
constexpr std::size_t kept_bytes_max = 512;

} // namespace

/// OpenSSL's own memory BIO copies once more, and keeps the room of the largest burst for ever.
struct tls_stream::socket_side {
    static tls_stream& of(BIO* side) noexcept {
        return *static_cast<tls_stream*>(BIO_get_data(side));
    }

    static int read(BIO* side, char* into, int bytes) noexcept {
        std::string_view& arrived = of(side).arrived_;
        BIO_clear_retry_flags(side);
        if (arrived.empty()) {
            BIO_set_retry_read(side);
            return -1;
        }
        const std::size_t taken = std::min(arrived.size(), static_cast<std::size_t>(bytes));
        std::memcpy(into, arrived.data(), taken);
        arrived.remove_prefix(taken);
        return static_cast<int>(taken);
    }

    static int write(BIO* side, const char* from, int bytes) noexcept {
        of(side).records_.append(from, static_cast<std::size_t>(bytes));
        return bytes;
    }

    static long control(BIO*, int command, long, void*) noexcept {
        return command == BIO_CTRL_FLUSH ? 1 : 0;
    }

    static const BIO_METHOD* method() {
        static BIO_METHOD* const made = [] {
            BIO_METHOD* const fresh =
                BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "wire");
            BIO_meth_set_read(fresh, &socket_side::read);
            BIO_meth_set_write(fresh, &socket_side::write);
            BIO_meth_set_ctrl(fresh, &socket_side::control);
            return fresh;
        }();
        return made;
    }
};

tls_stream::tls_stream(const tls_identity& ours, bool offers_http2, memory_budget* budget)
    : session_(ours.begin_session(offers_http2)), memory_(budget) {
    BIO* const side = BIO_new(socket_side::method());
    if (side == nullptr) throw std::bad_alloc{};
    BIO_set_data(side, this);
    BIO_set_init(side, 1);
    SSL_set_bio(session_.get(), side, side); // Which owns it now.
}

tls_stream::~tls_stream() = default;

bool tls_stream::is_plain_http(std::string_view first) noexcept {
    // A method's name. A handshake begins with 22.
    return !first.empty() && is_letter_or_digit(first.front());
}

bool tls_stream::is_ready() const noexcept {
    return SSL_is_init_finished(session_.get()) == 1;
}

bool tls_stream::has_negotiated_http2() const noexcept {
    const unsigned char* name = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(session_.get(), &name, &size);
    return std::string_view(reinterpret_cast<const char*>(name), size) == "h2";
}

std::string_view tls_stream::server_name() const noexcept {
    const char* const name = SSL_get_servername(session_.get(), TLSEXT_NAMETYPE_host_name);
    return name == nullptr ? std::string_view() : name;
}

bool tls_stream::has_certificate_for(std::string_view host) const noexcept {
    X509* const certificate = SSL_get_certificate(session_.get());
    return certificate != nullptr && !host.empty() &&
           X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

std::string_view tls_stream::error() const noexcept {
    const char* const text = error_code_ == 0 ? nullptr : ERR_reason_error_string(error_code_);
    return text == nullptr ? "" : text;
}

void tls_stream::take(std::string_view records, std::string& text) {
    arrived_ = records;
    while (!has_ended_) {
        std::array<char, record_text_max> read;
        std::size_t bytes = 0;
        ERR_clear_error();
        const int outcome = SSL_read_ex(session_.get(), read.data(), read.size(), &bytes);
        if (outcome == 1) {
            text.append(read.data(), bytes);
            continue;
        }
        const int reason = SSL_get_error(session_.get(), outcome);
        if (reason == SSL_ERROR_WANT_READ) break;
        has_ended_ = true;
        has_failed_ = reason != SSL_ERROR_ZERO_RETURN;
        error_code_ = ERR_peek_error();
    }
    arrived_ = {};
}

bool tls_stream::plan_records(std::size_t text_bytes) {
    if (text_under_way_ > 0 || !memory_.counts(text_bytes)) return false;
    const memory_budget& budget = *memory_.budget();
    is_memory_short_ = budget.paces_sends || budget.spare_bytes() < encrypted_text_max;
    return is_memory_short_ || text_bytes > record_text_max;
}

void tls_stream::count_unsent() noexcept {
    if (memory_.counts(records_.size())) memory_.set(memory_use::response, records_.size());
}

iovec tls_stream::records_of(std::span<const iovec> text) noexcept {
    if (text_under_way_ == 0) text_under_way_ = encrypt(text);
    return iovec{records_.data() + sent_, records_.size() - sent_};
}

/// Small pieces share a record: each costs the client 22 bytes and a turn of its cipher.
std::size_t tls_stream::encrypt(std::span<const iovec> text) noexcept {
    std::array<char, record_text_max> record;
    std::size_t gathered = 0;
    std::size_t total = 0;
    const std::size_t total_max = is_memory_short_ ? record_text_max : encrypted_text_max;
    for (const iovec& piece : text) {
        std::string_view rest{static_cast<const char*>(piece.iov_base), piece.iov_len};
        while (!rest.empty() && total < total_max) {
            const std::size_t taken = std::min(rest.size(), record.size() - gathered);
            std::memcpy(record.data() + gathered, rest.data(), taken);
            rest.remove_prefix(taken);
            gathered += taken;
            total += taken;
            if (gathered < record.size()) continue;
            if (!write(record.data(), gathered)) return total;
            gathered = 0;
        }
    }
    if (gathered > 0) write(record.data(), gathered);
    return total;
}

bool tls_stream::write(const char* text, std::size_t bytes) noexcept {
    std::size_t written = 0;
    // Only SSL_get_error needs an empty error queue, and clearing it for each record is slow.
    if (SSL_write_ex(session_.get(), text, bytes, &written) != 1) {
        has_failed_ = true;
        ERR_clear_error();
    }
    return !has_failed_;
}

std::size_t tls_stream::note_sent(std::size_t bytes) noexcept {
    sent_ += bytes;
    if (sent_ < records_.size()) return 0;
    sent_ = 0;
    memory_.release();
    if (records_.capacity() > kept_bytes_max)
        std::string{}.swap(records_);
    else
        records_.clear();
    return std::exchange(text_under_way_, 0);
}

void tls_stream::say_goodbye() noexcept {
    ERR_clear_error();
    (void)SSL_shutdown(session_.get()); // Fails, and says nothing, before the handshake is over.
    ERR_clear_error();
}

} // namespace streamld::net
