#include "bench/http2_client.hpp"

#include <array>
#include <cstdint>
#include <stdexcept>

namespace streamld::bench {

namespace {

// Browsers also use windows of several megabytes, so they rarely send an update.
constexpr int stream_window_bytes = 6 << 20;
constexpr int connection_window_bytes = 15 << 20;

std::uint8_t* to_octets(std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
}

std::string_view to_text(const std::uint8_t* octets, std::size_t size) {
    return {reinterpret_cast<const char*>(octets), size};
}

std::string_view to_text(nghttp2_rcbuf* buffer) {
    const auto octets = nghttp2_rcbuf_get_buf(buffer);
    return to_text(octets.base, octets.len);
}

nghttp2_nv header(std::string_view name, std::string_view value) {
    return {to_octets(name), to_octets(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// A client's streams have the IDs 1, 3, 5 and so on.
std::size_t subscription_of(std::int32_t stream_id) {
    return stream_id / 2;
}

ssize_t checked(ssize_t result) {
    if (result < 0) throw std::runtime_error(nghttp2_strerror(static_cast<int>(result)));
    return result;
}

} // namespace

http2_client::http2_client(std::string_view path, std::size_t subscriptions)
    : session_(nullptr, &nghttp2_session_del) {
    create_session();
    auto* const session = session_.get();
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window_bytes};
    checked(nghttp2_submit_settings(session, 0, &window, 1));
    checked(nghttp2_session_set_local_window_size(session, 0, 0, connection_window_bytes));
    const std::array head{
        header(":method", "GET"),
        header(":scheme", "https"),
        header(":authority", "127.0.0.1"),
        header(":path", path),
        header("accept", "text/event-stream"),
    };
    for (; subscriptions > 0; --subscriptions)
        checked(nghttp2_submit_request(session, {}, head.data(), head.size(), {}, {}));
}

void http2_client::create_session() {
    const auto on_header = [](auto*, auto* frame, auto* name, auto* value, auto, void* client) {
        auto& self = *static_cast<http2_client*>(client);
        if (to_text(name) != ":status") return 0;
        if (to_text(value) != "200") self.error_.assign("refused: ").append(to_text(value));
        self.chunks_.push_back({subscription_of(frame->hd.stream_id), {}});
        return 0;
    };
    const auto on_body = [](auto*, auto, auto stream_id, auto* body, auto size, void* client) {
        auto& self = *static_cast<http2_client*>(client);
        self.chunks_.push_back({subscription_of(stream_id), to_text(body, size)});
        return 0;
    };
    const auto on_close = [](auto*, auto, auto code, void* client) {
        auto& error = static_cast<http2_client*>(client)->error_;
        if (error.empty()) error.assign("a stream ended: ").append(nghttp2_http2_strerror(code));
        return 0;
    };
    nghttp2_session_callbacks* callbacks = nullptr;
    checked(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_body);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session* session = nullptr;
    const int result = nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    checked(result);
    session_.reset(session);
}

std::span<const http2_client::chunk> http2_client::receive(std::string_view frames) {
    chunks_.clear();
    checked(nghttp2_session_mem_recv(session_.get(), to_octets(frames), frames.size()));
    if (!error_.empty()) throw std::runtime_error(error_);
    return chunks_;
}

std::string http2_client::take_output() {
    std::string output;
    const std::uint8_t* frame = nullptr;
    while (const auto size = checked(nghttp2_session_mem_send(session_.get(), &frame)))
        output += to_text(frame, size);
    return output;
}

} // namespace streamld::bench
