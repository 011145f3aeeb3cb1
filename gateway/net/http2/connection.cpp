#include "net/http2/connection.hpp"

#include "base/frequent_warning.hpp"
#include "net/http2/session_callbacks.hpp"

#include <array>
#include <utility>

namespace streamld::net::http2 {

namespace {

/// nghttp2 cannot write this frame after a fatal error, and would queue it behind others.
std::string
goaway_frame(std::int32_t last_stream_id, std::uint32_t error_code, std::string_view reason) {
    std::string frame;
    const auto append_uint32 = [&frame](std::size_t value) {
        for (const unsigned shift : {24U, 16U, 8U, 0U})
            frame += static_cast<char>(value >> shift);
    };
    append_uint32((8 + reason.size()) << 8U | NGHTTP2_GOAWAY);
    frame.append(5, '\0'); // The flags and the stream ID.
    append_uint32(static_cast<std::size_t>(last_stream_id));
    append_uint32(error_code);
    return frame.append(reason);
}

} // namespace

connection::connection(std::unique_ptr<wire> link, bool is_trusted)
    : own_budget_(
          link->context.limits.http2_buffered_bytes_max,
          clock::duration::max(),
          small_bytes_max,
          [this] { report(http2_limit::buffered_bytes); }
      ),
      link_(std::move(link)), streams_max_(limits().http2_streams_max),
      session_(session_callbacks::create_session(*this)), wakeup_(context().shard_turn),
      guard_(streams_max_, clock::now()), is_trusted_(is_trusted) {
    link_->clear_deadline();
    link_->on_tick = [this](clock::time_point now) { tick(now); };
    link_->out.watch(wakeup_);
    wakeup_.handle_first(
        [](void* self) { return static_cast<connection*>(self)->advance(); }, this
    );
    context().shard_probes.http2_connections.add();
}

connection::~connection() {
    nghttp2_session_del(session_);
    link_->out.unwatch(wakeup_);
    context().shard_probes.http2_connections.subtract();
}

boost::asio::awaitable<void> connection::run(std::string input, request_handler handler) {
    handler_ = std::move(handler);
    try {
        send();
        receive(input);
        std::string{}.swap(input);
        watch_socket();
        while (advance())
            co_await wakeup_.wait();
    } catch (...) {
        abort();
        throw;
    }
    link_->expire(); // Ends the wait of watch_socket().
    co_await link_->end_gently();
}

/// Does the pending work. Returns false once the connection is closed.
bool connection::advance() {
    if (link_->out.is_closed()) close(link_->out.why_closed());
    start_requests();
    send();
    check_flood();
    // After a graceful shutdown, no stream is left to close.
    if (state_ != state::closed && nghttp2_session_want_read(session_) == 0 &&
        nghttp2_session_want_write(session_) == 0)
        close(ending::protocol_error);
    return state_ != state::closed;
}

void connection::watch_socket() {
    link_->socket.async_wait(
        boost::asio::socket_base::wait_read,
        [self = shared_from_this()](boost::system::error_code) {
            if (self->state_ == state::closed) return;
            const wire::arrival arrived = self->link_->read_now();
            if (arrived.has_left) return self->close(ending::client_left);
            self->receive(arrived.bytes);
            self->watch_socket();
        }
    );
}

void connection::receive(std::string_view input) {
    guard_.count_frames(input, clock::now());
    const auto result = nghttp2_session_mem_recv(
        session_, reinterpret_cast<const std::uint8_t*>(input.data()), input.size()
    );
    if (result == NGHTTP2_ERR_FLOODED || result == NGHTTP2_ERR_TOO_MANY_CONTINUATIONS) {
        const auto reached =
            result == NGHTTP2_ERR_FLOODED ? http2_limit::useless_frames : http2_limit::header_size;
        report(reached);
        terminate(NGHTTP2_ENHANCE_YOUR_CALM, name_of(reached));
    } else if (result < 0) {
        terminate(NGHTTP2_PROTOCOL_ERROR, nghttp2_strerror(static_cast<int>(result)));
    }
    check_flood();
    start_requests();
    schedule();
}

/// A client that has reset a stream may open another at once. If the handler of the first is still
/// running, the new request waits for it.
void connection::start_requests() {
    for (auto next = waiting_.begin(); state_ != state::closed && next != waiting_.end();) {
        if ((*next)->out().is_closed()) {
            next = waiting_.erase(next);
        } else if (active_.size() >= streams_max_ || !(*next)->can_start()) {
            (*next++)->report_long_wait();
        } else {
            std::unique_ptr<stream> started = std::move(*next);
            next = waiting_.erase(next);
            active_.push_back(*started);
            context().shard_probes.http2_streams.add();
            if (primary_ == nullptr) primary_ = started.get();
            has_had_request_ = true;
            started->start();
            handler_(std::move(started));
        }
    }
}

void connection::remove(stream& finished) noexcept {
    active_.erase(active_.iterator_to(finished));
    context().shard_probes.http2_streams.subtract();
    if (primary_ == &finished) primary_ = nullptr;
    idle_since_ = clock::now();
    if (wants_drain_) go_away();
    if (!waiting_.empty()) schedule();
}

/// DATA frames go to the outbox in session_callbacks::send_data(), and all others here.
void connection::send() {
    while (state_ != state::closed && link_->out.is_ready()) {
        const std::uint8_t* bytes = nullptr;
        const auto size = nghttp2_session_mem_send(session_, &bytes);
        if (size < 0) abort();
        if (size <= 0) return;
        send_copy({reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)});
    }
}

/// Reuses one buffer, so that the frame header of a live event needs no allocation.
void connection::send_copy(std::string_view bytes) {
    constexpr std::size_t capacity = 256;
    if (bytes.size() > capacity) return link_->out.push_copy(bytes);
    if (frame_headers_.use_count() == 1) frame_headers_->clear();
    if (!frame_headers_ || frame_headers_->size() + bytes.size() > capacity) {
        frame_headers_ = std::make_shared<std::string>();
        frame_headers_->reserve(capacity);
    }
    const std::size_t start = frame_headers_->size();
    const std::string_view buffer = frame_headers_->append(bytes);
    link_->out.push(piece{frame_headers_, buffer.substr(start)});
}

void connection::flush() {
    send();
    link_->out.flush();
}

void connection::tick(clock::time_point now) {
    if (state_ == state::closed) return;
    // If the socket is full, the streams get the time for a last event that on_stall() promises.
    if (link_->out.is_stuck(now, limits().write_timeout) &&
        !std::exchange(has_reported_stall_, true)) {
        link_->out.restart_write_timer();
        for (stream& each : active_)
            each.report_stall();
    }
    for (stream& each : active_)
        each.tick(now);
    if (!waiting_.empty()) schedule();
    if (!waiting_.empty() && waiting_.back()->has_late_headers(now))
        return terminate(NGHTTP2_ENHANCE_YOUR_CALM, "the request headers did not arrive in time");
    if (now >= goaway_deadline_) send_final_goaway();
    const auto idle_max = wants_drain_ ? limits().last_request_timeout : limits().idle_timeout;
    if (is_idle() && now - idle_since_ >= idle_max) go_away();
}

/// Streams that end together share one PING, so that the client does not take them for a flood.
std::uint64_t connection::send_ping() noexcept {
    if (!std::exchange(is_ping_queued_, true))
        nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    schedule();
    return pings_sent_ + 1;
}

void connection::begin_drain() {
    wants_drain_ = true;
    if (!has_had_request_) return;
    // A connection in a client's pool would not react to GOAWAY, and would delay the shutdown.
    const auto quiet = limits().linger_timeout;
    if (link_->silence() < quiet || !close_if_idle(clock::now() - quiet)) go_away();
}

/// A graceful shutdown as in RFC 9113, 6.8. It does not measure the round trip with a PING, because
/// some clients treat a PING after GOAWAY as a protocol error.
void connection::go_away() {
    constexpr std::chrono::milliseconds round_trip_max{250};
    if (state_ != state::open) return;
    state_ = state::going_away;
    goaway_deadline_ = clock::now() + round_trip_max;
    nghttp2_submit_shutdown_notice(session_);
    schedule();
}

void connection::send_final_goaway() noexcept {
    if (state_ != state::going_away) return;
    state_ = state::draining;
    const std::int32_t last = nghttp2_session_get_last_proc_stream_id(session_);
    nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, last, NGHTTP2_NO_ERROR, nullptr, 0);
    schedule();
}

bool connection::make_room(clock::time_point now) noexcept {
    const bool may_be_reused = has_had_request_ && state_ == state::open;
    const auto idle_max = may_be_reused ? limits().crowded_idle_timeout : limits().crowded_timeout;
    return close_if_idle(now - idle_max);
}

bool connection::close_if_idle(clock::time_point since) noexcept {
    const bool is_busy = !active_.empty() || (!waiting_.empty() && waiting_.front()->has_headers());
    if (is_busy || link_->out.pending_bytes() > 0 || idle_since_ > since) return false;
    terminate(NGHTTP2_NO_ERROR, {});
    link_->out.flush();
    abort();
    return true;
}

void connection::check_flood() {
    const auto reached = guard_.exceeded();
    if (!reached || is_trusted_ || state_ == state::closed) return;
    report(*reached);
    terminate(NGHTTP2_ENHANCE_YOUR_CALM, name_of(*reached));
}

void connection::report(http2_limit reached) const {
    static std::array<log::frequent_warning, http2_limit_count> warnings;
    const auto index = static_cast<std::size_t>(reached);
    context().shard_probes.http2_limits[index].add();
    warnings[index].happened(
        "net",
        "an HTTP/2 client reached the limit `" + std::string(name_of(reached)) +
            "`; see docs/reference/http2.md"
    );
}

void connection::terminate(std::uint32_t error_code, std::string_view reason) {
    if (state_ == state::closed) return;
    link_->out.push_copy(
        goaway_frame(nghttp2_session_get_last_proc_stream_id(session_), error_code, reason)
    );
    close(ending::protocol_error);
}

void connection::abort() noexcept {
    close(ending::shutdown);
    link_->abort();
}

void connection::close(ending why) noexcept {
    if (std::exchange(state_, state::closed) == state::closed) return;
    for (stream& each : active_)
        each.close(why);
    for (const auto& each : waiting_)
        each->close(why);
    waiting_.clear();
    schedule();
}

} // namespace streamld::net::http2
