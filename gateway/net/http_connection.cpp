#include "net/http_connection.hpp"

#include "base/ascii.hpp"
#include "net/head_parser.hpp"
#include "net/response_head.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <poll.h>
#include <utility>

namespace streamld::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

// Of what is read at once while a head is awaited.
constexpr std::size_t head_read_bytes = 16 * 1024;

// A body that nobody asked for is read all the same, so that the connection can go on behind it.
constexpr std::size_t unwanted_bytes_max = 64 * 1024;

/// Returns an operation that lets the loop's queued handlers run first. The lambda hides the
/// coroutine's type-erased executor, through which a post is slower.
auto yield_to(asio::io_context& loop) {
    const auto initiate = [&loop](auto handler) {
        asio::post(loop, [resume = std::move(handler)]() mutable { std::move(resume)(); });
    };
    return asio::async_initiate<const asio::deferred_t&, void()>(initiate, asio::deferred);
}

} // namespace

http_connection::http_connection(tcp::socket socket, const connection_context& context)
    : http_stream(context.memory), link_(std::make_unique<wire>(std::move(socket), context)) {}

http_connection::~http_connection() {
    if (watching_) *watching_ = nullptr;
}

[[gnu::flatten]] void http_connection::forget_request() {
    auto headers = std::move(heard_->head.headers); // Room for the next ones.
    headers.clear();
    heard_->head = request{};
    heard_->head.headers = std::move(headers);
    heard_->head_text.clear();
    heard_->body.reset();
    memory_.release();
}

/// If nothing more is to come, no reset can overtake the answer.
bool http_connection::has_heard_all() {
    const bool has_request = !heard_->head.has_body || take_arrived_body(unwanted_bytes_max);
    boost::system::error_code ec;
    return has_request && input_.empty() && !is_secure() && link_->socket.available(ec) == 0 && !ec;
}

/// After an answer: may another request be read?
asio::awaitable<bool> http_connection::settle() {
    const bool is_last = phase_ == phase::ending;
    if (is_last && !(outlook_ == outlook::turned_away && has_heard_all())) {
        co_await link_->end_gently();
        co_return false;
    }
    const bool all_sent = co_await link_->out.drained();
    if (is_last) link_->abort();
    co_return all_sent && !is_last;
}

[[gnu::flatten]] asio::awaitable<head_state> http_connection::read_head() {
    if (std::exchange(owes_body_, false)) {
        const body_state rest = co_await read_body(unwanted_bytes_max);
        if (rest != body_state::ready) phase_ = phase::ending;
    }
    if (phase_ == phase::ending || !link_->out.is_ready()) {
        const bool goes_on = co_await settle();
        if (!goes_on) co_return head_state::closed;
    } else if (input_.empty() && link_->out.pending_bytes() > 0) {
        // Asio starts each read with a system call, which finds nothing while the response is still
        // queued. After this turn's sends, a nearby client has often sent its next request.
        auto sent = yield_to(link_->context.shard_turn.loop());
        co_await std::move(sent);
    }
    forget_request();
    phase_ = phase::between;
    waits_since_ = wire::clock::now();
    const bool is_last = outlook_ != outlook::keeps_alive;
    link_->set_deadline(
        waits_since_ + (is_last ? limits().last_request_timeout : limits().idle_timeout)
    );
    std::size_t looked_at = 0;
    const std::size_t bytes_max = link_->read_size(head_read_bytes, 0);
    for (;;) {
        const std::optional<head_state> found = look_for_head(looked_at);
        if (found) co_return *found;
        looked_at = input_.size();
        wire::received outcome{};
        if (is_secure() || link_->has_timed_out()) {
            outcome = co_await link_->receive(input_, bytes_max);
        } else {
            auto reading = link_->begin_read(input_, bytes_max);
            const auto result = co_await std::move(reading);
            outcome = link_->end_read(input_, bytes_max, result);
        }
        if (outcome == wire::received::more) continue;
        const bool is_slow = outcome == wire::received::timed_out && phase_ == phase::in_head;
        co_return is_slow ? refuse(408, "The request headers did not arrive in time.")
                          : head_state::closed;
    }
}

/// What has arrived, looking for the head's end from `from` on. Empty: more has to come.
std::optional<head_state> http_connection::look_for_head(std::size_t from) {
    drop_leading_line_breaks();
    if (input_.empty()) return std::nullopt;
    const bool is_first_part = std::exchange(phase_, phase::in_head) == phase::between;
    if (link_->lacks_tls())
        return refuse(400, "This port requires TLS. Use an https:// or wss:// URL.");
    if (!has_been_asked_ && starts_http2()) return head_state::http2;
    if (is_hopeless())
        return refuse(
            400,
            "The request is not HTTP/1.1. If you used an https:// URL, check that this port has "
            "TLS enabled."
        );
    const auto end = find_head_end(input_, from);
    if (end != std::string::npos && end <= limits().head_bytes_max) return take_head(end);
    if (is_first_part) {
        waits_since_ = wire::clock::now();
        link_->set_deadline(waits_since_ + limits().head_timeout);
    }
    if (input_.size() <= limits().head_bytes_max) return std::nullopt;
    const bool is_target = input_.find('\n') > limits().target_bytes_max;
    return is_target
               ? refuse(414, "The URL is too long. Shorten the path or query.")
               : refuse(431, "The request headers are too large. Send fewer or shorter headers.");
}

// A line break in front of a request line is to be ignored (RFC 9112, 2.2).
void http_connection::drop_leading_line_breaks() {
    if (phase_ == phase::between && !input_.empty() && is_control(input_.front()))
        input_.erase(0, std::min(input_.find_first_not_of("\r\n"), input_.size()));
}

// No method begins like this, so there is no head to wait for: TLS on the wrong port, for example.
bool http_connection::is_hopeless() const noexcept {
    const auto first = static_cast<unsigned char>(input_.front());
    return first <= 0x20 || first >= 0x7f;
}

bool http_connection::starts_http2() const noexcept {
    return link_->has_negotiated_http2() ||
           (limits().allows_http2 && input_.starts_with("PRI * HTTP/2.0\r\n"));
}

head_state http_connection::take_head(std::size_t head_bytes) {
    link_->clear_deadline();
    has_been_asked_ = true;
    phase_ = phase::in_request;
    heard_->head_text.append(input_.data(), head_bytes);
    input_.erase(0, head_bytes);
    auto fault = parse_head(heard_->head_text, limits().target_bytes_max, heard_->head);
    return fault ? refuse(fault->status, std::move(fault->detail)) : head_state::ready;
}

[[gnu::cold, gnu::noinline]] head_state http_connection::refuse(int status, std::string detail) {
    link_->clear_deadline();
    phase_ = phase::in_request;
    outlook_ = outlook::refused;
    heard_->why_refused = refusal{status, std::move(detail)};
    // Its answer has no body, also where the head was never parsed.
    if (refused_head().starts_with("HEAD ")) heard_->head.method = "HEAD";
    return head_state::refused;
}

asio::awaitable<body_state> http_connection::read_body(std::size_t bytes_max) {
    if (take_arrived_body(bytes_max)) co_return body_state::ready;
    if (heard_->head.content_length > bytes_max) co_return body_state::too_large;
    const body_state outcome = co_await heard_->body.read(bytes_max);
    if (outcome != body_state::ready) outlook_ = outlook::refused;
    co_return outcome;
}

/// Returns true if another request can follow the current one. That requires finding the end of the
/// current body, which a client that awaits 100 Continue may never send.
bool http_connection::can_keep_alive() {
    if (outlook_ != outlook::keeps_alive || !heard_->head.keep_alive) return false;
    if (heard_->body.is_read_in_parts()) return heard_->body.is_complete();
    if (!heard_->head.has_body || take_arrived_body(unwanted_bytes_max)) return true;
    const bool is_small = heard_->head.content_length.value_or(0) <= unwanted_bytes_max;
    owes_body_ = is_small && !heard_->head.expects_continue;
    return owes_body_;
}

[[gnu::flatten]] void http_connection::respond(response&& answer) {
    response_framing framing;
    framing.keeps_alive = !answer.must_close && can_keep_alive();
    framing.says_keep_alive = heard_->head.version < 11;
    const bool is_head = heard_->head.method == "HEAD";
    const bool has_body = may_have_body(answer.status) && !is_head;
    // HEAD of a body without an end, or of unknown length, says no length (RFC 9110, 8.6).
    const bool is_length_known = !is_head || !answer.body.empty();
    if (may_have_body(answer.status) && is_length_known)
        framing.content_length = answer.body.size();
    const bool is_counted = has_body && memory_.counts(answer.body.size());
    const std::string_view copied = has_body && !is_counted ? answer.body : std::string_view();
    std::string text = response_head(answer, framing, copied);
    link_->context.shard_probes.request_answered(answer.status);
    // It leaves at the end of the turn, with those of other connections, but not behind a crowd.
    link_->out.push(make_piece(std::move(text)));
    if (memory_.bytes() > 0) free_text(heard_->body.text);
    shared_bodies& bodies = link_->context.shard_sender.bodies();
    if (is_counted) link_->out.push(bodies.share(std::move(answer.body), memory_));
    memory_.release();
    if (framing.keeps_alive) return;
    phase_ = phase::ending;
    waits_since_ = wire::clock::now();
}

void http_connection::begin_stream(response head, bool is_finite) {
    response_framing framing;
    framing.is_chunked = heard_->head.version >= 11;
    resumes_after_stream_ = framing.is_chunked && can_keep_alive();
    // With `Connection: close`, Node's fetch treats a truncated body as complete, so a chunked
    // response advises against reuse in Keep-Alive instead. An endless response always does,
    // because it may end with a shutdown.
    framing.keeps_alive = framing.is_chunked;
    const bool stays_open = is_finite && resumes_after_stream_;
    if (framing.is_chunked && !stays_open) head.set("Keep-Alive", "timeout=0");
    link_->context.shard_probes.request_answered(head.status);
    link_->out.push_copy(response_head(head, framing));
    if (framing.is_chunked) link_->out.begin_chunks();
    phase_ = phase::streaming;
    link_->clear_deadline();
    // During a finite response, the client may send its next request, or half-close as `nc -N`
    // does. If it has left, the next write fails.
    if (is_finite) return;
    discarded_bytes_ = input_.size();
    resumes_after_stream_ &= !owes_body_;
    free_text(input_);
    heard_.reset();
    watching_ = std::make_shared<http_connection*>(this);
    watch_peer();
}

void http_connection::reset_if_incomplete() noexcept {
    resets_on_close_ = heard_->head.version < 11;
    boost::system::error_code ignored;
    if (resets_on_close_) link_->socket.set_option(tcp::socket::linger(true, 0), ignored);
}

void http_connection::on_stall(std::function<void()> stalled) {
    link_->on_tick = [link = link_.get(), notify = std::move(stalled)](auto now) mutable {
        if (!notify || !link->out.is_stuck(now, link->context.limits.write_timeout)) return;
        link->out.restart_write_timer();
        std::exchange(notify, nullptr)();
    };
}

asio::awaitable<void> http_connection::end_stream() {
    // The watcher must not discard a request that follows the last chunk.
    if (watching_) *watching_ = nullptr;
    watching_.reset();
    link_->out.end_chunks();
    const bool all_sent = co_await link_->out.drained();
    link_->on_tick = nullptr;
    boost::system::error_code ignored;
    link_->socket.cancel(ignored); // Ends the watcher's wait.
    if (!all_sent) {
        link_->abort();
    } else if (resumes_after_stream_ && discarded_bytes_ == 0 && outlook_ == outlook::keeps_alive) {
        if (!heard_) heard_ = std::make_unique<heard>(*this);
        phase_ = phase::in_request;
    } else {
        if (resets_on_close_) link_->socket.set_option(tcp::socket::linger(false, 0), ignored);
        co_await link_->end_gently();
    }
}

asio::awaitable<void> http_connection::drain_and_abort() {
    co_await link_->out.drained();
    abort();
}

void http_connection::watch_peer() {
    link_->socket.async_wait(
        tcp::socket::wait_read,
        [shared = watching_](boost::system::error_code) {
            // Also after a cancel: reading tells whether the peer is there.
            if (auto* const self = *shared) self->discard_from_peer();
        }
    );
}

// During an endless response, the client's bytes are ignored, and a half-close means that it has
// left.
void http_connection::discard_from_peer() {
    constexpr std::size_t discarded_bytes_max = 64 * 1024;
    const auto outcome = link_->read_now();
    discarded_bytes_ += outcome.bytes.size();
    if (outcome.has_left || discarded_bytes_ > discarded_bytes_max) {
        link_->out.close(ending::client_left);
        return;
    }
    watch_peer();
}

bool http_connection::has_client_left() {
    pollfd peer{link_->socket.native_handle(), POLLRDHUP, 0};
    return ::poll(&peer, 1, 0) > 0;
}

void http_connection::begin_drain() {
    if (outlook_ == outlook::keeps_alive) outlook_ = outlook::last_request;
    if (phase_ != phase::between) return;
    // A client that has just connected is about to send its first request.
    if (has_been_asked_) {
        link_->expire();
    } else {
        link_->set_deadline_in(limits().last_request_timeout);
    }
}

bool http_connection::make_room(wire::clock::time_point now) noexcept {
    if (phase_ == phase::in_request || phase_ == phase::streaming) return false;
    const bool is_between_two = phase_ == phase::between && has_been_asked_;
    const auto patience = is_between_two ? limits().crowded_idle_timeout : limits().crowded_timeout;
    if (now - waits_since_ < patience) return false;
    link_->expire();
    return true;
}

http_connection::handover http_connection::hand_over() noexcept {
    link_->take_unread(input_);
    return handover{std::move(link_), std::move(input_)};
}

} // namespace streamld::net
