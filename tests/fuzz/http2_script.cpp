#include "fuzz/http2_script.hpp"

#include "fuzz/oracle.hpp"

#include <cstddef>
#include <nghttp2/nghttp2.h>

namespace streamld::fuzz {

namespace {

void append_big_endian(std::string& bytes, std::size_t value, int length) {
    for (int shift = 8 * (length - 1); shift >= 0; shift -= 8)
        bytes += static_cast<char>(value >> shift);
}

void append_http2_frame(
    std::string& bytes, const nghttp2_frame_hd& header, std::string_view payload
) {
    append_big_endian(bytes, payload.size(), 3);
    append_big_endian(bytes, header.type, 1);
    append_big_endian(bytes, header.flags, 1);
    append_big_endian(bytes, header.stream_id, 4);
    bytes += payload;
}

/// RFC 7541, 5.1 and 5.2.
void append_hpack_string(std::string& block, std::string_view text) {
    std::size_t length = text.size();
    if (length >= 127) {
        block += '\x7f';
        for (length -= 127; length >= 128; length /= 128)
            block += static_cast<char>(128 + length % 128);
    }
    block += static_cast<char>(length);
    block += text;
}

void append_hpack_field(std::string& block, std::string_view name, std::string_view value) {
    block += '\0';
    append_hpack_string(block, name);
    append_hpack_string(block, value);
}

std::string encode_header_block(std::string_view text, bool has_request_line) {
    std::string block;
    if (has_request_line) {
        append_hpack_field(block, ":method", take_part(text, " "));
        append_hpack_field(block, ":path", take_part(text, "|"));
        append_hpack_field(block, ":scheme", "http");
        append_hpack_field(block, ":authority", "localhost");
    }
    while (!text.empty()) {
        auto field = take_part(text, "|");
        const auto name = take_part(field, " ");
        append_hpack_field(block, name, field);
    }
    return block;
}

std::uint8_t distance_from_zero(char character) {
    return static_cast<std::uint8_t>(character - '0');
}

/// `unfinished` contains the streams whose request has started but not ended.
void track_request(
    http2_script& script, std::set<std::uint32_t>& unfinished, const nghttp2_frame_hd& header
) {
    const std::uint32_t id = header.stream_id;
    if (header.type == NGHTTP2_HEADERS) {
        if (script.opened.empty() || id > *script.opened.rbegin()) unfinished.insert(id);
        script.opened.insert(id);
    }
    const bool can_end = header.type == NGHTTP2_HEADERS || header.type == NGHTTP2_DATA;
    if (can_end && (header.flags & NGHTTP2_FLAG_END_STREAM) != 0 && unfinished.erase(id) > 0)
        script.awaited.insert(id);
    if (header.type == NGHTTP2_RST_STREAM) {
        unfinished.erase(id);
        script.awaited.erase(id);
    }
}

} // namespace

http2_script parse_http2_script(std::string_view input) {
    http2_script script{.bytes = NGHTTP2_CLIENT_MAGIC};
    append_http2_frame(script.bytes, {.type = NGHTTP2_SETTINGS}, "");
    std::set<std::uint32_t> unfinished;
    while (!input.empty()) {
        auto text = take_part(input, "~");
        const auto prefix = take_bytes(text, 3);
        if (prefix.size() < 3) continue;
        const char kind = prefix[0];
        nghttp2_frame_hd header{
            .stream_id = distance_from_zero(prefix[2]),
            .type = distance_from_zero(kind),
            .flags = distance_from_zero(prefix[1])};
        const bool is_raw_block =
            header.type == NGHTTP2_HEADERS || header.type == NGHTTP2_CONTINUATION;
        if (is_raw_block || contains(text, "HEAD")) script.maybe_head.insert(header.stream_id);
        std::string payload(text);
        if (kind == 'R' || kind == 'H' || kind == 'C') {
            header.type = kind == 'C' ? NGHTTP2_CONTINUATION : NGHTTP2_HEADERS;
            payload = encode_header_block(text, kind == 'R');
        }
        append_http2_frame(script.bytes, header, payload);
        track_request(script, unfinished, header);
        script.changes_windows |=
            header.type == NGHTTP2_SETTINGS || header.type == NGHTTP2_WINDOW_UPDATE;
    }
    // This turns an unfinished header block into an error, for which the gateway does not wait.
    append_http2_frame(script.bytes, {.type = NGHTTP2_PING}, "the last");
    return script;
}

} // namespace streamld::fuzz
