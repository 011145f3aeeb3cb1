// wire's part for TLS: the records between its bytes and the socket.

#include "base/frequent_warning.hpp"
#include "base/nothrow.hpp"
#include "net/tls_stream.hpp"
#include "net/wire.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace streamld::net {

namespace asio = boost::asio;

namespace {

void report_failed_handshake(probes& counters, const tls_stream& session, wire::received outcome) {
    static log::frequent_warning warning;
    std::string reason(session.error());
    if (reason.empty())
        reason = outcome == wire::received::timed_out ? "the client stopped responding"
                                                      : "the client closed the connection";
    counters.tls_handshake_failed();
    warning.happened(
        "net",
        "a TLS handshake failed: " + reason +
            "; if clients reject the certificate, check its names, dates and chain"
    );
}

} // namespace

void wire::begin_tls(const tls_identity& identity) {
    tls_ = std::make_unique<tls_stream>(identity, context.limits.allows_http2, context.memory);
    out.secure_with(tls_.get());
}

bool wire::has_negotiated_http2() const noexcept {
    return tls_ && tls_->has_negotiated_http2();
}

/// What comes and goes from here on is sent as it is.
void wire::end_tls() noexcept {
    out.secure_with(nullptr);
    tls_.reset();
}

asio::awaitable<wire::received> wire::receive_secured(std::string& into, std::size_t bytes_max) {
    if (tls_->unread.empty() && !tls_->is_ready()) {
        const auto outcome = co_await shake_hands(into);
        if (outcome != received::more || lacks_tls_) co_return outcome;
    }
    while (tls_->unread.empty()) {
        const auto outcome = co_await receive_records(bytes_max);
        if (outcome != received::more) co_return outcome;
    }
    const auto given = std::min(bytes_max, tls_->unread.size());
    into.append(tls_->unread, 0, given);
    tls_->unread.erase(0, given);
    if (tls_->unread.empty()) std::string{}.swap(tls_->unread);
    co_return received::more;
}

/// A client may connect long before it asks, but once it has begun to speak it is heard out only so
/// long.
asio::awaitable<wire::received> wire::shake_hands(std::string& into) {
    const auto patience = deadline_;
    std::string first;
    const auto begun = co_await receive_bytes(first, records_bytes_max);
    if (begun != received::more) co_return begun;
    if (tls_stream::is_plain_http(first)) {
        end_tls();
        lacks_tls_ = true;
        into += first;
        co_return received::more;
    }
    const auto end = std::min(patience, clock::now() + context.limits.head_timeout);
    set_deadline(end);
    auto outcome = co_await take_records(std::move(first));
    while (outcome == received::more && !tls_->is_ready())
        outcome = co_await receive_records(0);
    if (!tls_->is_ready()) report_failed_handshake(context.shard_probes, *tls_, outcome);
    // A drain may have set another meanwhile.
    if (outcome == received::more && deadline_ == end) set_deadline(patience);
    co_return outcome;
}

asio::awaitable<wire::received> wire::receive_records(std::size_t counted) {
    if (tls_->has_ended()) co_return received::left;
    std::string records;
    const auto outcome = co_await receive_bytes(records, read_size(records_bytes_max, counted));
    if (outcome != received::more) co_return outcome;
    co_return co_await take_records(std::move(records));
}

/// The handshake's next step, or why it failed, is answered at once. Where text is on its way out,
/// what else has to be said leaves with it.
asio::awaitable<wire::received> wire::take_records(std::string records) {
    tls_->take(records, tls_->unread);
    if (!tls_->unread.empty() || out.pending_bytes() > 0) co_return received::more;
    const bool is_sent = co_await send_records();
    if (is_sent) co_return received::more;
    co_return has_timed_out_ ? received::timed_out : received::left;
}

/// Only while nothing is in the outbox.
asio::awaitable<bool> wire::send_records() {
    while (!tls_->unsent().empty()) {
        const auto records = asio::buffer(tls_->unsent());
        const auto [ec, bytes] = co_await socket.async_write_some(records, nothrow);
        if (ec) co_return false;
        tls_->note_sent(bytes);
    }
    co_return true;
}

void wire::take_unread(std::string& into) {
    if (!tls_) return;
    into += tls_->unread;
    std::string{}.swap(tls_->unread);
}

wire::arrival wire::read_records(std::string_view records) {
    tls_->take(records, tls_->unread);
    if (tls_->unread.empty()) return arrival{{}, tls_->has_ended()};
    return give_unread();
}

/// It was read with little enough room for this.
wire::arrival wire::give_unread() noexcept {
    const arrival given{{scratch::get(), tls_->unread.size()}, false};
    std::memcpy(scratch::get(), tls_->unread.data(), tls_->unread.size());
    std::string{}.swap(tls_->unread);
    return given;
}

/// What the client says from here on is discarded, so nobody needs to understand it.
asio::awaitable<bool> wire::say_goodbye() {
    set_deadline_in(context.limits.linger_timeout);
    tls_->say_goodbye();
    const bool is_heard = co_await send_records();
    clear_deadline();
    end_tls();
    co_return is_heard;
}

/// The client hears that nothing was cut off, if its socket has room.
void wire::say_goodbye_now() noexcept {
    tls_->say_goodbye();
    const std::string_view last = tls_->unsent();
    (void)::send(socket.native_handle(), last.data(), last.size(), send_flags);
}

} // namespace streamld::net
