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
        if (input_->is_dropped) return;
        const std::size_t capacity = input_->body.capacity();
        input_->body += bytes;
        trim_if_grown(input_->body, capacity);
        count_unread();
        wakeup_.notify();
    } else if (phase_ == phase::response_sent) {
        // The window does not reopen, which limits the input that is discarded.
        deadline_ = clock::now() + connection_->limits().linger_timeout;
    }
}

/// The client can fill its window without being asked, and pausing the socket would block the other
/// streams. If the budget cannot count these bytes, they are dropped, and the request is refused.
void stream::count_unread() noexcept {
    const std::size_t bytes = input_->body.size() - input_->acknowledged_bytes;
    memory_charge& unread = input_->unread_memory;
    if (connection_->context().memory == nullptr || !unread.counts(bytes)) return;
    if (input_->window_memory.bytes() > 0 || unread.try_hold({memory_use::paused, bytes})) return;
    if (input_->is_read_whole && try_hold_body()) return;
    const bool may_be_small = is_small(body_demand(input_->body.size()).use);
    if (may_be_small && unread.try_hold({memory_use::small_body, bytes})) return;
    input_->is_dropped = true;
    input_->acknowledged_bytes = 0;
    std::string().swap(input_->body);
    unread.release();
}

/// Otherwise, the handler would wait for room that its own unread input occupies.
void stream::take_over_unread() noexcept {
    memory_charge& unread = input_->unread_memory;
    if (unread.bytes() == 0 || unread.use() != memory_use::small_body) return;
    memory_.set(memory_use::small_body, memory_.bytes() + unread.bytes());
    unread.release();
}

bool stream::try_hold_body() noexcept {
    take_over_unread();
    const std::size_t bytes = input_->body.size();
    if (memory_.counts(bytes) && !memory_.try_hold(body_demand(bytes))) return false;
    input_->unread_memory.release();
    return true;
}

void stream::request_ended() noexcept {
    has_request_ended_ = !out_.is_closed(); // A request that was reset must not take effect.
    wakeup_.notify();
}

bool stream::take_arrived_body(std::size_t bytes_max) {
    return has_request_ended_ && !input_->is_dropped && input_->body.size() <= bytes_max &&
           try_hold_body();
}

boost::asio::awaitable<body_state> stream::read_body(std::size_t bytes_max) {
    if (take_arrived_body(bytes_max)) co_return body_state::ready;
    if (input_->parsed.content_length > bytes_max) co_return body_state::too_large;
    const auto pause_max = connection_->limits().body_timeout;
    const std::optional<std::uint64_t> length = input_->parsed.content_length;
    auto last_data = clock::now();
    auto end = last_data + body_timeouts_max * pause_max;
    input_->is_read_whole = true;
    while (input_->body.size() <= bytes_max) {
        if (input_->is_dropped) co_return body_state::no_memory;
        if (!has_request_ended_ && out_.is_closed()) co_return body_state::cut;
        if (!try_hold_body()) {
            const memory_demand demand = body_demand(input_->body.size());
            const auto paused_at = clock::now();
            const bool has_memory = co_await hold_memory(demand);
            if (!has_memory) co_return out_.is_closed() ? body_state::cut : body_state::no_memory;
            last_data = clock::now();
            end += last_data - paused_at;
            continue;
        }
        if (has_request_ended_) co_return body_state::ready;
        // An earlier reservation would keep freed pages from the kernel while the body is paused.
        if (memory_.bytes() >= 4 * small_bytes_max) input_->body.reserve(length.value_or(0));
        if (length.value_or(input_->body.size()) > small_bytes_max) widen_window();
        if (input_->body.size() > input_->acknowledged_bytes) last_data = clock::now();
        const auto deadline = std::min(last_data + pause_max, end);
        if (clock::now() >= deadline) co_return body_state::timed_out;
        send_continue();
        acknowledge_body();
        co_await wait_until(deadline);
    }
    co_return body_state::too_large;
}

boost::asio::awaitable<body_part>
stream::read_body_part(std::string& into, std::chrono::milliseconds wait) {
    send_continue();
    const auto deadline = clock::now() + wait;
    while (input_->body.empty() && !has_request_ended_ && !out_.is_closed() &&
           !input_->is_dropped && clock::now() < deadline)
        co_await wait_until(deadline);
    const std::size_t arrived = input_->body.size();
    if (connection_->context().memory != nullptr && memory_.counts(arrived)) {
        const memory_demand demand = part_demand(arrived);
        take_over_unread();
        const bool has_memory = co_await hold_memory(demand);
        if (!has_memory) co_return part_without_memory();
        if (!input_->is_dropped) memory_.add(input_->body.size() - arrived);
        input_->unread_memory.release();
    }
    if (input_->is_dropped) co_return body_part::no_memory;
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

void stream::send_continue() {
    if (std::exchange(input_->parsed.expects_continue, false) && input_->body.empty() &&
        !has_request_ended_)
        submit_response(response{100}, false);
}

void stream::acknowledge_body() {
    const std::size_t size = input_->body.size();
    const std::size_t bytes = size - std::exchange(input_->acknowledged_bytes, size);
    if (has_request_ended_) return;
    nghttp2_session_consume_stream(connection_->session(), id_, bytes);
    connection_->schedule();
}

} // namespace streamld::net::http2
