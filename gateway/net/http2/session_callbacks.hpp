#pragma once
// Configures an nghttp2 session, and passes its events to the connection and the streams. The
// callbacks only record state. They never run a handler or destroy a stream.

#include <cstddef>
#include <cstdint>
#include <nghttp2/nghttp2.h>
#include <string_view>

namespace streamld::net::http2 {

class connection;
class stream;

struct session_callbacks {
    /// The caller owns the session. Its first SETTINGS frame is queued.
    static nghttp2_session* create_session(connection& owner);

    /// The data source of every response.
    static const nghttp2_data_source_read_callback read_data;

private:
    static void install(nghttp2_session_callbacks* table);
    static void frame_begins(connection& self, const nghttp2_frame_hd& header);
    static void headers_begin(connection& self, const nghttp2_frame& frame);
    static int header_received(
        connection& self, std::int32_t id, std::string_view name, std::string_view value
    );
    static void frame_received(connection& self, const nghttp2_frame& frame);
    static void data_received(connection& self, std::int32_t id, std::string_view bytes);
    static int
    send_data(connection& self, std::int32_t id, std::string_view header, std::size_t bytes);
    static void frame_sent(connection& self, const nghttp2_frame& frame);
    static void stream_closed(connection& self, std::int32_t id);
    static stream* find(const connection& self, std::int32_t id) noexcept;
};

} // namespace streamld::net::http2
