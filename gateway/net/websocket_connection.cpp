#include "net/websocket_connection.hpp"

#include "base/websocket_frame.hpp"

#include <utility>

namespace streamld::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr std::uint16_t normal_closure = 1000;
constexpr close_cause all_said{normal_closure, ending::finished};
constexpr close_cause write_stuck{1013, ending::stuck};

} // namespace

websocket_connection::websocket_connection(
    std::unique_ptr<wire> connected, std::string already_read, websocket_parser parser
)
    : link_(std::move(connected)), news_(link_->context.shard_turn), parser_(std::move(parser)),
      rest_(std::move(already_read)) {
    link_->clear_deadline();
    link_->on_tick = [this](clock::time_point now) { tick(now); };
    link_->out.watch(news_);
}

websocket_connection::~websocket_connection() {
    stop_listening();
    link_->out.unwatch(news_);
}

void websocket_connection::stop_listening() noexcept {
    if (listening_) *listening_ = nullptr;
    listening_.reset();
}

std::optional<message_state> websocket_connection::next() {
    if (found_) return std::exchange(found_, std::nullopt);
    std::string{}.swap(message_);
    if (!is_ended_ && link_->has_timed_out()) note_end(ending::client_left);
    const auto at_hand = take_rest();
    if (at_hand) return at_hand;
    if (!listening_ && !is_held_up()) {
        // While the caller was busy nobody listened, so silence proves nothing.
        heard();
        listen();
    }
    return std::nullopt;
}

asio::awaitable<message_state> websocket_connection::read() {
    for (;;) {
        const auto state = next();
        if (state) co_return *state;
        co_await news_.wait();
    }
}

void websocket_connection::listen() {
    if (!listening_) listening_ = std::make_shared<websocket_connection*>(this);
    link_->socket.async_wait(
        tcp::socket::wait_read,
        [shared = listening_](boost::system::error_code) {
            // Also after a cancel: reading tells whether the peer is there.
            if (auto* const self = *shared) self->take_arrival();
        }
    );
}

void websocket_connection::take_arrival() {
    if (is_ended_) return stop_listening();
    const auto came = link_->read_now();
    if (link_->has_timed_out() || came.has_left) {
        note_end(ending::client_left);
    } else if (!came.bytes.empty()) {
        heard();
        std::string_view input = came.bytes;
        found_ = take_apart(input);
        keep_rest(input);
    }
    if (!found_ && !is_ended_ && !is_held_up()) return listen();
    stop_listening();
    news_.notify();
}

// A peer that asks without reading answers is not read on: its pings gather with it, not here.
bool websocket_connection::is_held_up() const noexcept {
    return owes_room_ && !link_->out.is_ready() && !link_->out.is_closed();
}

std::optional<message_state> websocket_connection::take_rest() {
    std::string_view input = std::string_view{rest_}.substr(rest_at_);
    const auto found = take_apart(input);
    rest_at_ = rest_.size() - input.size();
    if (!input.empty()) return found;
    rest_at_ = 0;
    std::string{}.swap(rest_);
    return found;
}

void websocket_connection::keep_rest(std::string_view input) {
    rest_ = input;
    rest_at_ = 0;
}

/// Up to the next message, or to the end of the input.
std::optional<message_state> websocket_connection::take_apart(std::string_view& input) {
    while (!is_ended_) {
        if (is_held_up()) return std::nullopt;
        owes_room_ = false;
        switch (parser_.take(input)) {
        case websocket_parser::found::nothing:
            return std::nullopt;
        case websocket_parser::found::text:
            message_ = parser_.take_message();
            if (!is_closing_) return message_state::text;
            break; // Behind our close frame nothing is answered any more.
        case websocket_parser::found::binary:
            if (!is_closing_) return message_state::binary;
            break;
        case websocket_parser::found::ping:
            answer_ping();
            break;
        case websocket_parser::found::pong:
            break;
        case websocket_parser::found::close:
            take_close();
            break;
        case websocket_parser::found::violation:
            fail(parser_.close_code());
            break;
        }
    }
    return message_state::ended;
}

void websocket_connection::answer_ping() {
    link_->out.push_copy(pong_frame(parser_.control()));
    owes_room_ = true;
}

void websocket_connection::take_close() {
    const auto told = parser_.control();
    code_to_answer_ =
        told.empty()
            ? normal_closure
            : static_cast<std::uint16_t>(
                  static_cast<unsigned char>(told[0]) << 8 | static_cast<unsigned char>(told[1])
              );
    note_end(ending::client_left);
}

void websocket_connection::fail(std::uint16_t code) {
    say_last(close_frame(code, {}), ending::protocol_error);
    note_end(ending::protocol_error);
}

void websocket_connection::say_last(std::string_view frame, ending why) {
    link_->out.push_copy(frame);
    link_->out.seal(why);
}

void websocket_connection::note_end(ending why) {
    is_ended_ = true;
    // Without a close frame from either side nobody is there to be told.
    is_peer_gone_ = link_->has_timed_out() || !(code_to_answer_ || link_->out.is_closed());
    if (is_peer_gone_) link_->out.close(why);
}

void websocket_connection::heard() noexcept {
    heard_at_ = clock::now();
    pings_unanswered_ = 0;
}

void websocket_connection::tick(clock::time_point now) {
    if (is_ended_ || is_closing_) return;
    if (link_->out.is_stuck(now, link_->context.limits.write_timeout)) {
        link_->out.keep_only_started();
        start_close(write_stuck, "the client is not reading its messages");
        return;
    }
    if (listening_) look_for_life(now);
}

void websocket_connection::look_for_life(clock::time_point now) {
    const auto& limits = link_->context.limits;
    if (link_->out.is_socket_full()) {
        // A ping would wait behind what waits already, so its silence proves nothing: whether this
        // peer takes what is sent is the write's deadline to judge.
        heard();
        return;
    }
    const auto interval =
        std::min(limits.ping_interval, silence_max_ / (limits.pings_unanswered_max + 1));
    if (now - heard_at_ < interval * (pings_unanswered_ + 1)) return;
    if (pings_unanswered_ >= limits.pings_unanswered_max) {
        link_->out.close(ending::timed_out);
        link_->expire();
        return;
    }
    ++pings_unanswered_;
    // FIN, opcode ping, no payload.
    using std::string_view_literals::operator""sv;
    if (link_->out.is_ready()) link_->out.push(piece{nullptr, "\x89\x00"sv});
}

void websocket_connection::send_text(std::string_view json) {
    auto frame = std::make_shared<std::string>();
    frame->reserve(text_frame_header_bytes(json.size()) + json.size());
    append_text_frame_header(*frame, json.size());
    *frame += json;
    link_->out.push(piece{frame, *frame});
}

void websocket_connection::start_close(close_cause cause, std::string_view reason) {
    if (is_closing_ || is_ended_ || link_->out.is_closed()) return;
    is_closing_ = true;
    say_last(close_frame(cause.code, reason), cause.why);
    link_->set_deadline_in(link_->context.limits.close_timeout);
}

asio::awaitable<void> websocket_connection::finish() {
    if (!is_ended_) start_close(all_said, "");
    while (!is_ended_) {
        co_await read();
    }
    // Where we closed first the outbox is sealed, and this goes nowhere.
    if (code_to_answer_) say_last(close_frame(*code_to_answer_, {}), ending::client_left);
    stop_listening();
    if (is_peer_gone_) {
        link_->abort();
    } else {
        co_await link_->end_gently();
    }
}

} // namespace streamld::net
