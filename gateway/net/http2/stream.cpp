// The response and the lifetime of a stream.

#include "net/http2/stream.hpp"

#include "base/ascii.hpp"
#include "base/split.hpp"
#include "net/http2/connection.hpp"
#include "net/http2/session_callbacks.hpp"
#include "net/response_head.hpp"

#include <utility>

namespace streamld::net::http2 {

namespace {

using field_list = boost::container::small_vector<nghttp2_nv, 16>;

/// nghttp2 copies the field, and converts its name to lower case.
nghttp2_nv make_field(std::string_view name, std::string_view value) noexcept {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

field_list response_fields(std::string_view status, std::string_view header_lines) {
    field_list fields{make_field(":status", status), make_field("date", http_date())};
    while (!header_lines.empty()) {
        std::string_view line = take_part(header_lines, '\n');
        const std::string_view name = take_part(line, ':');
        // HTTP/2 forbids connection-specific fields, and handlers set no other.
        if (name != "Upgrade") fields.push_back(make_field(name, trimmed(line, " \t\r")));
    }
    return fields;
}

} // namespace

stream::stream(std::shared_ptr<connection> owner, std::int32_t id)
    : http_stream(owner->budget()), connection_(std::move(owner)), id_(id), out_(*connection_, id),
      input_(std::make_unique<input>(connection_->limits(), connection_->budget())),
      deadline_(clock::now() + connection_->limits().head_timeout),
      wakeup_(connection_->context().shard_turn) {
    nghttp2_session_set_stream_user_data(connection_->session(), id_, this);
}

stream::~stream() {
    abort();
    nghttp2_session_set_stream_user_data(connection_->session(), id_, nullptr);
    stop_counting();
    memory_.release(); // The budget may belong to the connection.
    if (is_linked()) connection_->remove(*this);
}

void stream::start() {
    if (has_request_ended_ && input_->body.empty() && !input_->is_dropped)
        input_->parsed.has_body = false;
    deadline_ = clock::time_point::max();
    is_additional_ = connection_->primary_ != this;
    if (is_additional_) connection_->context().shard_probes.additional_streams.add();
    // Streams take turns. By default, a long replay would delay all later streams until it ends.
    const nghttp2_extpri incremental{NGHTTP2_EXTPRI_DEFAULT_URGENCY, 1};
    nghttp2_session_change_extpri_stream_priority(connection_->session(), id_, &incremental, 1);
}

/// A finished request with a small response no longer counts toward --max-connections. Otherwise a
/// client without a token could fill the gateway with error responses that it does not read.
void stream::stop_counting() noexcept {
    if (std::exchange(is_additional_, false))
        connection_->context().shard_probes.additional_streams.subtract();
}

void stream::respond(response&& answer) {
    if (answer.body.size() <= NGHTTP2_INITIAL_WINDOW_SIZE) stop_counting();
    const bool is_head = input_->parsed.method == "HEAD";
    const bool allows_body = may_have_body(answer.status);
    const bool has_body = allows_body && !is_head && !answer.body.empty();
    // HEAD omits the length of a body that would have been streamed.
    if (allows_body && !(is_head && answer.body.empty()))
        answer.set("Content-Length", std::to_string(answer.body.size()));
    // Some clients read the response only after they have sent their whole body.
    if (!has_request_ended_) set_window(connection_->limits().linger_bytes_max);
    std::string{}.swap(input_->body);
    input_->window_memory.release();
    input_->unread_memory.release();
    submit_response(answer, has_body);
    if (has_body) out_.push(body_piece(std::move(answer.body)));
    memory_.release();
    out_.complete();
}

/// Bodies are not shared under the connection's own budget, because they could outlive it.
piece stream::body_piece(std::string text) {
    const connection_context& context = connection_->context();
    if (!memory_.counts(text.size())) return make_piece(std::move(text));
    if (context.memory != nullptr)
        return context.shard_sender.bodies().share(std::move(text), memory_);
    memory_.set(memory_use::response, text.size());
    return make_counted_piece(std::move(text), memory_);
}

void stream::begin_stream(response head, bool /*is_finite*/) {
    input_.reset();
    submit_response(head, true);
}

void stream::submit_response(const response& answer, bool has_body) {
    const bool is_final = answer.status >= 200;
    if (is_final) {
        phase_ = phase::responding;
        connection_->context().shard_probes.request_answered(answer.status);
    }
    if (out_.is_closed()) return;
    const std::string status = std::to_string(answer.status);
    const field_list fields = response_fields(status, answer.headers);
    const nghttp2_data_provider provider{{}, session_callbacks::read_data};
    nghttp2_session* const session = connection_->session();
    const int result =
        is_final
            ? nghttp2_submit_response(
                  session, id_, fields.data(), fields.size(), has_body ? &provider : nullptr
              )
            : nghttp2_submit_headers(
                  session, NGHTTP2_FLAG_NONE, id_, nullptr, fields.data(), fields.size(), nullptr
              );
    if (result != 0) abort();
    connection_->schedule();
}

/// If the client is still sending, its body is discarded within the linger limits. Some clients
/// would drop the response after an immediate RST_STREAM, although RFC 9113, 8.1 allows one.
void stream::response_sent() noexcept {
    phase_ = phase::response_sent;
    deadline_ = clock::now() + connection_->limits().linger_timeout;
}

boost::asio::awaitable<void> stream::end_stream() {
    out_.complete();
    return closed();
}

boost::asio::awaitable<void> stream::closed() {
    while (!out_.is_closed())
        co_await wakeup_.wait();
}

/// Browsers discard data that arrives together with a reset. The reset therefore waits for the
/// reply to a PING, which shows that the data has arrived, and then leaves time to read it.
boost::asio::awaitable<void> stream::drain_and_abort() {
    constexpr std::chrono::milliseconds pause{100};
    while (!out_.is_empty())
        co_await wait_until(clock::now());
    const std::uint64_t ping = connection_->send_ping();
    auto deadline = clock::now() + connection_->limits().close_timeout;
    while (!out_.is_closed() && clock::now() < deadline) {
        const auto soon = clock::now() + pause;
        if (connection_->pings_answered_ >= ping) deadline = std::min(deadline, soon);
        co_await wait_until(soon);
    }
    abort();
}

void stream::abort() noexcept {
    reset(NGHTTP2_INTERNAL_ERROR, ending::shutdown);
}

void stream::reset(std::uint32_t error_code, ending why) noexcept {
    if (out_.is_closed()) return;
    nghttp2_submit_rst_stream(connection_->session(), NGHTTP2_FLAG_NONE, id_, error_code);
    connection_->schedule();
    close(why);
}

void stream::close(ending why) noexcept {
    out_.close(why);
    wakeup_.notify();
}

boost::asio::awaitable<void> stream::wait_until(clock::time_point deadline) {
    deadline_ = deadline;
    co_await wakeup_.wait();
    deadline_ = clock::time_point::max();
}

void stream::tick(clock::time_point now) {
    if (out_.is_closed()) return;
    if (phase_ == phase::response_sent) {
        const auto end = out_.last_push() + connection_->limits().linger_total_timeout;
        if (now >= std::min(deadline_, end)) reset(NGHTTP2_NO_ERROR, ending::finished);
        return;
    }
    if (now >= deadline_) wakeup_.notify();
    const connection_limits& limits = connection_->limits();
    const auto since = now - (is_turned_away_ ? limits.linger_timeout : limits.write_timeout);
    auto stalled = out_.stalled_since();
    if (stalled > now) return;
    // On a slow connection, a stream with an open window may just be waiting for its turn.
    if (nghttp2_session_get_stream_remote_window_size(connection_->session(), id_) > 0)
        stalled = std::max(stalled, connection_->last_data_sent_);
    if (const std::size_t held = out_.held_bytes(); connection_->context().evicts(stalled, held)) {
        reset(NGHTTP2_INTERNAL_ERROR, ending::stuck);
        return connection_->link_->evict_if_stalled(held); // Its outbox can hold the same bytes.
    }
    if (stalled > since || report_stall()) return;
    connection_->report(http2_limit::zero_window);
    reset(NGHTTP2_INTERNAL_ERROR, ending::stuck);
}

bool stream::report_stall() {
    if (!on_stall_) return false;
    out_.restart_write_timer();
    std::exchange(on_stall_, nullptr)();
    return true;
}

bool stream::is_secure() const noexcept {
    return connection_->link_->is_secure();
}

const tls_stream* stream::tls() const noexcept {
    return connection_->link_->tls();
}

/// An idle connection keeps counting for its address. A proxy's connection belongs to no client.
address_counts::place& stream::client_place() noexcept {
    const bool uses_connection = connection_->primary_ == this && !connection_->is_trusted_;
    return uses_connection ? connection_->link_->client_place : client_place_;
}

void stream::turn_away() noexcept {
    is_turned_away_ = true;
    stop_counting();
    if (connection_->primary_ == this && !connection_->is_trusted_)
        connection_->drain_after_response();
}

} // namespace streamld::net::http2
