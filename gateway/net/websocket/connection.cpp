#include "net/websocket/connection.hpp"

#include "base/deflate.hpp"
#include "base/utf8.hpp"
#include "base/websocket_frame.hpp"
#include "net/websocket/stream.hpp"
#include "store/common/json_text.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>

#include <algorithm>

namespace streamld::net {

namespace asio = boost::asio;
namespace websocket = boost::beast::websocket;

namespace {

constexpr close_cause binary_message{websocket::close_code::unknown_data, ending::protocol_error};
constexpr close_cause invalid_payload{websocket::close_code::bad_payload, ending::protocol_error};
constexpr close_cause message_too_big{websocket::close_code::too_big, ending::protocol_error};
constexpr close_cause write_timeout{websocket::close_code::try_again_later, ending::stuck};

constexpr const char* too_big_text = "the message exceeds the size limit; see --max-payload";
constexpr const char* not_utf8_text = "the message is not valid UTF-8";

// A connection waits with a buffer of about the size of its previous message, up to this limit.
constexpr std::size_t idle_buffer_bytes_max = 512;

/// For a ping or a close. The next read waits for the operation, and reports how it ended.
void ignore_result(const boost::system::error_code&) {}

/// Cancellation closes the socket, which ends this read and any close that is under way.
auto async_read_some(websocket_stream& stream, asio::mutable_buffer buffer) {
    const auto initiate = [&stream, buffer](auto handler) {
        if (auto slot = asio::get_associated_cancellation_slot(handler); slot.is_connected())
            slot.assign([&stream](asio::cancellation_type) {
                beast_close_socket(stream.next_layer());
            });
        stream.async_read_some(
            buffer, asio::bind_cancellation_slot(asio::cancellation_slot(), std::move(handler))
        );
    };
    auto token = asio::as_tuple(asio::deferred);
    return asio::async_initiate<decltype(token), void(boost::system::error_code, std::size_t)>(
        initiate, token
    );
}

} // namespace

websocket_connection::websocket_connection(asio::io_context& loop)
    : transport_(loop.get_executor()), stream_(std::make_unique<websocket_stream>(transport_)) {}

websocket_connection::~websocket_connection() = default;

asio::awaitable<bool> websocket_connection::read() {
    std::string(std::min(message_.size() + message_.size() / 8 + 1, idle_buffer_bytes_max), '\0')
        .swap(message_);
    memory_->release();
    counted_since_ = clock::time_point::max();
    const std::size_t bytes_max = stream_->read_message_max() + 1;
    for (std::size_t size = 0;;) {
        if (size == message_.size()) {
            const std::size_t missing = stream_->read_size_hint(1); // Of the current frame.
            const std::size_t step = transport_.connection().read_size(
                std::clamp(size, idle_buffer_bytes_max, small_bytes_max), missing
            );
            std::size_t room = std::min(size + step, bytes_max);
            if (memory_->counts(room)) {
                const memory_demand demand{
                    use_of_body(size + missing), room, 0, wire::kept_input(missing)};
                const bool has_memory = co_await hold_message(demand, size);
                if (!has_memory && !is_closing_) co_return false;
                if (!has_memory) size = 0;
                room = std::min(std::max(room, memory_->bytes()), bytes_max);
            }
            if (size == message_.size()) message_.resize(room);
        }
        const bool starts_message = stream_->is_message_done();
        if (memory_->budget() != nullptr)
            transport_.read_bytes_max = size > 0 ? message_.size() - size : SIZE_MAX;
        const auto result = co_await async_read_some(*stream_, asio::buffer(message_) + size);
        const auto& [ec, bytes] = result;
        if (ec) {
            on_read_error(ec);
            co_return false;
        }
        size += bytes;
        if (starts_message && stream_->got_binary() && !pop_compressed_text()) {
            rejection_ = "only text messages are supported";
            start_close(binary_message, rejection_);
        }
        if (is_closing_) size = 0; // Input is discarded until the closing handshake ends the read.
        if (is_closing_ || !stream_->is_message_done()) continue;
        message_.resize(std::exchange(size, 0));
        if (const memory_demand demand = inflation_demand(); demand.bytes > 0) {
            const bool has_memory = co_await hold_memory(demand);
            if (!has_memory && !is_closing_) co_return false;
        }
        if (is_closing_ || !decode_message()) continue;
        if (memory_->bytes() > 0) memory_->set(memory_->use(), message_.size());
        co_return true;
    }
}

/// A small message that has arrived does not wait for the uploads that are still arriving.
asio::awaitable<bool>
websocket_connection::hold_message(memory_demand demand, std::size_t read_bytes) {
    // The result is less than the argument only in the last frame.
    const std::size_t missing = stream_->read_size_hint(small_bytes_max + 1);
    bool has_arrived = false;
    // This runs only during a pause, for which demand.kept counts the missing bytes.
    const std::function<bool()> check_arrival = [&] {
        has_arrived = read_bytes + missing <= small_bytes_max && transport_.read_ahead(missing);
        return has_arrived;
    };
    bool has_memory = co_await hold_memory(demand, check_arrival);
    if (has_memory || !has_arrived) co_return has_memory;
    demand.use = memory_use::small_request;
    demand.bytes = std::max(demand.bytes, read_bytes + missing + 1);
    has_memory = co_await hold_memory(demand);
    // Unread replies can still pause the read, so it must not keep the share of publishes.
    if (has_memory) memory_->set(memory_use::small_body, demand.bytes);
    co_return has_memory;
}

asio::awaitable<bool>
websocket_connection::hold_memory(memory_demand demand, std::function<bool()> is_obsolete) {
    wire& connection = transport_.connection();
    const auto gives_up = [this, &connection, &is_obsolete](clock::duration) {
        return is_closing_ || connection.out.is_closed() || connection.has_timed_out() ||
               (is_obsolete && is_obsolete());
    };
    const bool has_memory = co_await memory_->hold(demand, gives_up);
    if (!has_memory && memory_->cannot_pause())
        start_close(write_timeout, "the gateway has no memory for this message now; retry later");
    co_return has_memory;
}

/// Returns an empty demand if the message needs no further memory.
memory_demand websocket_connection::inflation_demand() const {
    if (memory_->budget() == nullptr || stream_->got_text()) return {};
    const memory_demand large{
        memory_use::large_request, message_.size() + 1, stream_->read_message_max() + 1};
    if (message_.size() > small_bytes_max) return large;
    std::string trial = message_;
    if (inflate_message(trial, small_bytes_max) == inflation_fault::too_large) return large;
    return {memory_use::small_request, memory_->counts(trial.size()) ? trial.size() : 0};
}

bool websocket_connection::is_open() const noexcept {
    return !is_closing_ && stream_->is_open();
}

bool websocket_connection::pop_compressed_text() {
    return transport_.compression && transport_.compression->pop_compressed_text();
}

/// Inflates a compressed message. Returns false if the message is invalid, which starts a close.
bool websocket_connection::decode_message() {
    std::optional<inflation_fault> failure;
    if (stream_->got_text()) {
        // Beast has checked the text, but misses a partial character before an empty last fragment.
        if (incomplete_utf8_size(message_) == 0) return true;
    } else {
        failure = inflate_message(message_, stream_->read_message_max());
        if (!failure && store::is_utf8(message_)) return true;
    }
    const bool is_too_big = failure == inflation_fault::too_large;
    rejection_ = is_too_big ? too_big_text : not_utf8_text;
    start_close(is_too_big ? message_too_big : invalid_payload, {});
    return false;
}

void websocket_connection::on_read_error(const boost::system::error_code& ec) {
    // The codes that Beast rejects include the valid 1014, whose sender must get its replies too.
    if (ec == websocket::error::closed || ec == websocket::error::bad_close_code) return;
    if (ec == websocket::error::message_too_big) rejection_ = too_big_text;
    if (ec == websocket::error::bad_frame_payload) rejection_ = not_utf8_text;
    if (transport_.holds_output())
        send_close_frame(ending::protocol_error);
    else if (!is_closing_ || transport_.connection().has_timed_out())
        out().close(ending::client_left); // Nobody is left to read the queued output.
}

void websocket_connection::send_text(std::string_view text) {
    std::string frame;
    frame.reserve(text_frame_header_bytes(text.size()) + text.size());
    append_text_frame_header(frame, text.size());
    frame += text;
    out().push(make_piece(std::move(frame)));
}

void websocket_connection::send_reply(std::string_view text) {
    out().count_reply(text.size());
    send_text(text);
}

void websocket_connection::set_message_limit(std::size_t bytes) {
    stream_->read_message_max(bytes);
}

void websocket_connection::start_close(close_cause cause, std::string_view reason) {
    if (!is_open()) return;
    is_closing_ = true;
    reason = truncate_utf8(reason, websocket::reason_string::static_capacity);
    if (stream_->is_message_done()) {
        stream_->async_close(
            websocket::close_reason(static_cast<websocket::close_code>(cause.code), reason),
            ignore_result
        );
    } else {
        // async_close() would deadlock with a pending read that finds invalid UTF-8 in the rest of
        // its message. Beast still reads the client's close frame, and the outbox drops its echo.
        const std::string code{static_cast<char>(cause.code >> 8), static_cast<char>(cause.code)};
        out().push_copy(
            std::string{'\x88', static_cast<char>(2 + reason.size())}.append(code).append(reason)
        );
    }
    send_close_frame(cause.why);
    wire& connection = transport_.connection();
    if (!connection.has_timed_out())
        connection.set_deadline_in(connection.context.limits.close_timeout);
}

void websocket_connection::send_close_frame(ending why) {
    transport_.release_output();
    out().seal(why);
}

asio::awaitable<void> websocket_connection::shutdown() {
    send_close_frame(ending::client_left);
    return transport_.connection().end_gently();
}

void websocket_connection::on_tick(clock::time_point now) {
    if (!is_open()) return;
    // A counted message must arrive within the time of a request body, because it holds memory.
    const auto arrival_max =
        body_timeouts_max * transport_.connection().context.limits.body_timeout;
    if (memory_->bytes() > 0) counted_since_ = std::min(counted_since_, now);
    if (counted_since_ < now - arrival_max)
        return start_close(write_timeout, "the message did not arrive in time");
    if (!out().is_stuck(now, transport_.connection().context.limits.write_timeout))
        return keep_alive(now);
    out().keep_only_started();
    start_close(write_timeout, "the client is not reading its messages");
}

void websocket_connection::keep_alive(clock::time_point now) {
    // Silence proves nothing while we are not reading, or while a ping would wait behind other
    // output. The write timeout covers the second case.
    const auto since = out().is_socket_full() ? now : std::min(now, transport_.idle_since());
    if (since > silent_since_) {
        silent_since_ = since;
        unanswered_pings_ = 0;
    }
    const connection_limits& limits = transport_.connection().context.limits;
    const auto interval =
        std::min(limits.ping_interval, silence_max_ / (limits.pings_unanswered_max + 1));
    if (now - silent_since_ < interval * (unanswered_pings_ + 1)) return;
    if (unanswered_pings_++ < limits.pings_unanswered_max)
        return stream_->async_ping({}, ignore_result);
    out().close(ending::timed_out);
    transport_.connection().expire();
}

} // namespace streamld::net
