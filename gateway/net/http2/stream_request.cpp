// The request side of a stream. The stream's window reopens only when the handler reads, so an
// upload gets backpressure without blocking the other streams.

#include "net/http2/connection.hpp"
#include "net/http2/stream.hpp"

#include <algorithm>
#include <nghttp2/nghttp2.h>
#include <utility>

namespace streamld::net::http2 {

namespace {

// The initial window allows only 64 KiB per round trip. A body gets the large window once it has
// turned out to be large, and has the memory for it.
constexpr std::size_t large_body_bytes = std::size_t{16} << 10U;
constexpr std::size_t large_window_bytes = std::size_t{1} << 20U;

} // namespace

const request& stream::current() const noexcept {
    static const request none;
    return input_ ? input_->parsed : none;
}

bool stream::has_late_headers(clock::time_point now) const noexcept {
    return !has_headers() && now >= deadline_;
}

void stream::headers_received() {
    constexpr std::chrono::milliseconds first_data_timeout{100};
    input_->refused = input_->head.parse(input_->parsed);
    if (const auto limit = input_->head.exceeded()) connection_->report(*limit);
    phase_ = phase::handling;
    deadline_ = clock::now() + first_data_timeout;
}

/// Some clients end a request without a body in a separate, empty DATA frame. Handlers need to know
/// whether there is a body, so a request that does not announce one waits briefly for that frame.
bool stream::can_start() const noexcept {
    if (!has_headers()) return false;
    const request& head = input_->parsed;
    return has_request_ended_ || !input_->body.empty() || head.content_length ||
           head.expects_continue || clock::now() >= deadline_;
}

/// Only the cancellation of a new request counts as a rapid reset. Clients cancel older ones, such
/// as long-polls, when their timeouts expire, and --max-http2-streams limits that rate.
bool stream::is_new() const noexcept {
    return phase_ < phase::headers_sent &&
           (!input_ || clock::now() - input_->arrived_at < std::chrono::seconds(1));
}

/// On a full connection, a short wait for the handler of a cancelled request is normal.
void stream::report_long_wait() {
    if (clock::now() - deadline_ > std::chrono::seconds(1) &&
        !std::exchange(has_reported_wait_, true))
        connection_->report(http2_limit::streams);
}

void stream::data_received(std::string_view bytes) {
    if (phase_ == phase::handling) {
        input_->body += bytes;
        wakeup_.notify();
    } else if (phase_ == phase::response_sent) {
        // The window does not reopen, which limits the input that is discarded.
        deadline_ = clock::now() + connection_->limits().linger_timeout;
    }
}

void stream::request_ended() noexcept {
    has_request_ended_ = !out_.is_closed(); // A request that was reset must not take effect.
    wakeup_.notify();
}

bool stream::take_arrived_body(std::size_t bytes_max) {
    return has_request_ended_ && input_->body.size() <= bytes_max;
}

boost::asio::awaitable<body_state> stream::read_body(std::size_t bytes_max) {
    if (take_arrived_body(bytes_max)) co_return body_state::ready;
    if (input_->parsed.content_length > bytes_max) co_return body_state::too_large;
    const auto pause_max = connection_->limits().body_timeout;
    const std::optional<std::uint64_t> length = input_->parsed.content_length;
    auto last_data = clock::now();
    auto end = last_data + body_timeouts_max * pause_max;
    while (input_->body.size() <= bytes_max) {
        if (has_request_ended_) co_return body_state::ready;
        if (out_.is_closed()) co_return body_state::cut;
        if (const memory_demand demand = body_demand(); !memory_.try_hold(demand)) {
            const auto paused_at = clock::now();
            const bool has_memory = co_await hold_memory(demand);
            if (!has_memory) co_return out_.is_closed() ? body_state::cut : body_state::no_memory;
            last_data = clock::now();
            end += last_data - paused_at;
            continue;
        }
        if (memory_.bytes() > 0) input_->body.reserve(length.value_or(0));
        if (length.value_or(input_->body.size()) > small_bytes_max) widen_window();
        if (input_->body.size() > input_->acknowledged_bytes) last_data = clock::now();
        const auto deadline = std::min(last_data + pause_max, end);
        if (clock::now() >= deadline) co_return body_state::timed_out;
        request_more_body();
        co_await wait_until(deadline);
    }
    co_return body_state::too_large;
}

boost::asio::awaitable<body_part>
stream::read_body_part(std::string& into, std::chrono::milliseconds wait) {
    request_more_body();
    const auto deadline = clock::now() + wait;
    while (input_->body.empty() && !has_request_ended_ && !out_.is_closed() &&
           clock::now() < deadline)
        co_await wait_until(deadline);
    if (input_->body.size() >= large_body_bytes && !has_request_ended_) widen_window();
    acknowledge_body();
    into += std::exchange(input_->body, {});
    input_->acknowledged_bytes = 0;
    if (has_request_ended_) co_return body_part::last;
    co_return out_.is_closed() ? body_part::broken : body_part::more;
}

void stream::widen_window() {
    memory_charge& window = input_->window_memory;
    if (window.bytes() == 0 && window.try_hold({memory_use::window, large_window_bytes}))
        set_window(large_window_bytes);
}

void stream::set_window(std::size_t bytes) {
    nghttp2_session_set_local_window_size(
        connection_->session(), NGHTTP2_FLAG_NONE, id_, static_cast<std::int32_t>(bytes)
    );
}

void stream::request_more_body() {
    if (std::exchange(input_->parsed.expects_continue, false) && input_->body.empty() &&
        !has_request_ended_)
        submit_response(response{100}, false);
    acknowledge_body();
}

void stream::acknowledge_body() {
    const std::size_t size = input_->body.size();
    const std::size_t bytes = size - std::exchange(input_->acknowledged_bytes, size);
    if (has_request_ended_) return;
    nghttp2_session_consume_stream(connection_->session(), id_, bytes);
    connection_->schedule();
}

} // namespace streamld::net::http2
