#include "net/http2/session_callbacks.hpp"

#include "net/http2/connection.hpp"
#include "net/sparse_buffer.hpp"

#include <array>
#include <cstdlib>
#include <limits>
#include <new>

namespace streamld::net::http2 {

namespace {

// Input is acknowledged at once on this level. The windows of the streams limit what is buffered.
constexpr std::int32_t connection_window = 16 << 20;

connection& owner_of(void* user_data) noexcept {
    return *static_cast<connection*>(user_data);
}

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) noexcept {
    return {reinterpret_cast<const char*>(bytes), size};
}

bool ends_stream(const nghttp2_frame& frame) noexcept {
    return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
           (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

template <class Object>
auto create(int (*construct)(Object**), void (*destroy)(Object*)) {
    Object* created = nullptr;
    if (construct(&created) != 0) throw std::bad_alloc{};
    return std::unique_ptr<Object, void (*)(Object*)>(created, destroy);
}

} // namespace

nghttp2_session* session_callbacks::create_session(connection& owner) {
    const auto table = create(&nghttp2_session_callbacks_new, &nghttp2_session_callbacks_del);
    install(table.get());
    const auto options = create(&nghttp2_option_new, &nghttp2_option_del);
    nghttp2_option_set_no_auto_window_update(options.get(), 1);
    // Links in a response can repeat a long URL several times.
    nghttp2_option_set_max_send_header_block_length(
        options.get(), 4 * owner.limits().head_bytes_max
    );
    // flood_guard replaces nghttp2's limit, which also counts subscribers that simply disconnect.
    constexpr auto unlimited = std::numeric_limits<std::uint32_t>::max();
    nghttp2_option_set_stream_reset_rate_limit(options.get(), unlimited, unlimited);
#if NGHTTP2_VERSION_NUM >= 0x014300
    nghttp2_option_set_glitch_rate_limit(options.get(), unlimited, unlimited);
#endif

    // nghttp2 allocates its frame buffer by calling realloc with a null pointer.
    nghttp2_mem allocator{
        nullptr,
        [](auto bytes, void*) { return std::malloc(bytes); },
        [](void* block, void*) { std::free(block); },
        [](auto count, auto bytes, void*) { return std::calloc(count, bytes); },
        [](void* block, auto bytes, void*) {
            return block == nullptr ? allocate_sparse_buffer(bytes) : std::realloc(block, bytes);
        },
    };
    nghttp2_session* session = nullptr;
    if (nghttp2_session_server_new3(&session, table.get(), &owner, options.get(), &allocator) != 0)
        throw std::bad_alloc{};
    const std::array<nghttp2_settings_entry, 3> settings{{
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, static_cast<std::uint32_t>(owner.streams_max_)},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE,
         static_cast<std::uint32_t>(owner.limits().head_bytes_max)},
        {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
    }};
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, connection_window);
    return session;
}

void session_callbacks::install(nghttp2_session_callbacks* table) {
    nghttp2_session_callbacks_set_on_begin_frame_callback(table, [](auto, auto header, void* self) {
        frame_begins(owner_of(self), *header);
        return 0;
    });
    nghttp2_session_callbacks_set_on_begin_headers_callback(
        table,
        [](auto, auto frame, void* self) {
            headers_begin(owner_of(self), *frame);
            return 0;
        }
    );
    nghttp2_session_callbacks_set_on_header_callback(
        table,
        [](auto,
           auto frame,
           auto name,
           auto name_size,
           auto value,
           auto value_size,
           auto,
           void* self) {
            return header_received(
                owner_of(self),
                frame->hd.stream_id,
                as_text(name, name_size),
                as_text(value, value_size)
            );
        }
    );
    // nghttp2 1.68 would otherwise drop an invalid field, such as an idempotency key, and go ahead.
    nghttp2_session_callbacks_set_on_invalid_header_callback2(table, [](auto...) -> int {
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    });
    nghttp2_session_callbacks_set_on_frame_recv_callback(table, [](auto, auto frame, void* self) {
        frame_received(owner_of(self), *frame);
        return 0;
    });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        table,
        [](auto, auto, auto id, auto bytes, auto size, void* self) {
            data_received(owner_of(self), id, as_text(bytes, size));
            return 0;
        }
    );
    nghttp2_session_callbacks_set_send_data_callback(
        table,
        [](auto, auto frame, auto header, auto size, auto, void* self) {
            return send_data(
                owner_of(self), frame->hd.stream_id, as_text(header, frame_header_bytes), size
            );
        }
    );
    nghttp2_session_callbacks_set_on_frame_send_callback(table, [](auto, auto frame, void* self) {
        frame_sent(owner_of(self), *frame);
        return 0;
    });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        table,
        [](auto, auto id, auto, void* self) {
            stream_closed(owner_of(self), id);
            return 0;
        }
    );
}

stream* session_callbacks::find(const connection& self, std::int32_t id) noexcept {
    return static_cast<stream*>(nghttp2_session_get_stream_user_data(self.session(), id));
}

/// nghttp2 enforces the advertised number of streams, but does not report that it did.
void session_callbacks::frame_begins(connection& self, const nghttp2_frame_hd& header) {
    if (header.type != NGHTTP2_HEADERS ||
        header.stream_id <= nghttp2_session_get_last_proc_stream_id(self.session()))
        return;
    if (self.open_streams_ >= self.streams_max_) self.report(http2_limit::streams);
}

void session_callbacks::headers_begin(connection& self, const nghttp2_frame& frame) {
    self.header_block_bytes_ = 0;
    self.header_block_fields_ = 0;
    if (frame.headers.cat != NGHTTP2_HCAT_REQUEST) return;
    self.waiting_.push_back(std::make_unique<stream>(self.shared_from_this(), frame.hd.stream_id));
    ++self.open_streams_;
    self.guard_.request_received();
    // The final GOAWAY is queued, and tells the client that it can safely repeat this request.
    if (self.state_ == connection::state::draining)
        self.waiting_.back()->reset(NGHTTP2_REFUSED_STREAM, ending::shutdown);
}

/// A request with too many fields normally gets status 431. But a small header block can decompress
/// to hundreds of megabytes, so at twice the limit, the stream is reset and the rest is skipped.
int session_callbacks::header_received(
    connection& self, std::int32_t id, std::string_view name, std::string_view value
) {
    stream* const found = find(self, id);
    if (found == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    self.header_block_bytes_ += request_head::field_size(name, value);
    const bool has_too_many =
        ++self.header_block_fields_ > 2 * self.limits().http2_header_count_max;
    if (has_too_many || self.header_block_bytes_ > 2 * self.limits().head_bytes_max) {
        self.report(has_too_many ? http2_limit::header_count : http2_limit::header_size);
        found->reset(NGHTTP2_ENHANCE_YOUR_CALM, ending::protocol_error);
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    // Trailers are ignored.
    if (!found->has_headers()) found->input_->head.add(name, value);
    return 0;
}

void session_callbacks::frame_received(connection& self, const nghttp2_frame& frame) {
    if (frame.hd.type == NGHTTP2_PING && (frame.hd.flags & NGHTTP2_FLAG_ACK) != 0)
        ++self.pings_answered_;
    stream* const found = find(self, frame.hd.stream_id);
    if (found == nullptr) return;
    if (frame.hd.type == NGHTTP2_RST_STREAM && found->is_new()) self.guard_.reset_received();
    if (frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST)
        found->headers_received();
    if (ends_stream(frame)) found->request_ended();
}

void session_callbacks::data_received(connection& self, std::int32_t id, std::string_view bytes) {
    nghttp2_session_consume_connection(self.session(), bytes.size());
    self.guard_.data_received();
    if (stream* const found = find(self, id)) found->data_received(bytes);
}

const nghttp2_data_source_read_callback session_callbacks::read_data =
    [](auto, auto id, auto, auto bytes_max, auto flags, auto, void* self) -> ssize_t {
    stream* const found = find(owner_of(self), id);
    const auto frame = found == nullptr ? std::nullopt : found->out().next_frame(bytes_max);
    if (!frame) return NGHTTP2_ERR_DEFERRED;
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (frame->is_last) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(frame->bytes);
};

/// nghttp2 calls it directly after read_data, so the stream still has these bytes.
int session_callbacks::send_data(
    connection& self, std::int32_t id, std::string_view header, std::size_t bytes
) {
    self.send_copy(header);
    find(self, id)->out().move_to(self.link_->out, bytes);
    self.guard_.data_sent(bytes);
    self.last_data_sent_ = self.context().shard_turn.now();
    self.has_reported_stall_ = false;
    return self.link_->out.is_ready() ? 0 : NGHTTP2_ERR_PAUSE;
}

void session_callbacks::frame_sent(connection& self, const nghttp2_frame& frame) {
    if (frame.hd.type == NGHTTP2_PING && (frame.hd.flags & NGHTTP2_FLAG_ACK) == 0) {
        self.is_ping_queued_ = false;
        ++self.pings_sent_;
    }
    if (frame.hd.type == NGHTTP2_RST_STREAM) {
        const std::uint32_t code = frame.rst_stream.error_code;
        if (code != NGHTTP2_NO_ERROR && code != NGHTTP2_INTERNAL_ERROR) self.guard_.reset_sent();
    }
    if (frame.hd.type != NGHTTP2_HEADERS && !ends_stream(frame)) return;
    stream* const found = find(self, frame.hd.stream_id);
    if (found == nullptr) return;
    if (found->phase_ == stream::phase::responding) found->phase_ = stream::phase::headers_sent;
    if (ends_stream(frame)) found->response_sent();
}

void session_callbacks::stream_closed(connection& self, std::int32_t id) {
    --self.open_streams_;
    if (stream* const found = find(self, id)) found->close(ending::client_left);
    self.schedule();
}

} // namespace streamld::net::http2
