#include "net/websocket/transport.hpp"

namespace streamld::net {

namespace asio = boost::asio;

void websocket_transport::attach(std::unique_ptr<wire> connection, std::string early_input) {
    connection_ = std::move(connection);
    if (!early_input.empty()) store_input(std::move(early_input));
}

boost::system::error_code websocket_transport::receive(std::size_t wanted_bytes) {
    idle_since_ = clock::time_point::max();
    if (connection_->has_timed_out()) return asio::error::timed_out;
    if (connection_->out.has_reply_backlog()) return asio::error::would_block;
    if (!input_.empty()) return {};
    const wire::arrival received =
        connection_->read_now(connection_->read_size(scratch::bytes, wanted_bytes));
    if (received.has_left) return asio::error::eof;
    if (received.bytes.empty()) return asio::error::would_block;
    store_input(std::string(received.bytes));
    return {};
}

bool websocket_transport::read_ahead(std::size_t bytes) {
    while (unread_input().size() < bytes) {
        if (connection_->available() == 0) return false;
        const std::size_t missing = std::min(bytes - unread_input().size(), scratch::bytes);
        std::string input(connection_->read_now(missing).bytes);
        if (input.empty()) return false;
        const std::string earlier = input_.substr(std::exchange(consumed_bytes_, 0));
        store_input(std::move(input));
        input_.insert(0, earlier);
    }
    return true;
}

void websocket_transport::store_input(std::string input) {
    input_ = std::move(input);
    received_at_ = clock::now();
    if (compression) compression->apply(input_);
}

asio::const_buffer websocket_transport::unread_input() const noexcept {
    return asio::buffer(input_) + consumed_bytes_;
}

std::size_t websocket_transport::consume(std::size_t bytes) noexcept {
    consumed_bytes_ += bytes;
    if (consumed_bytes_ == input_.size()) {
        consumed_bytes_ = 0;
        std::string{}.swap(input_); // An idle connection keeps no buffer.
    }
    return bytes;
}

// After the handshake, each write is one whole control frame.
void websocket_transport::write(std::string bytes) {
    constexpr char close_frame_start = '\x88';
    if (!connection_ || bytes.starts_with(close_frame_start)) {
        held_output_ += bytes;
        return;
    }
    connection_->out.count_reply(bytes.size());
    connection_->out.push(make_piece(std::move(bytes)));
}

void websocket_transport::release_output() {
    connection_->out.push(make_piece(std::exchange(held_output_, {})));
}

} // namespace streamld::net
