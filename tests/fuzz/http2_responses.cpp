#include "fuzz/http2_responses.hpp"

#include "base/ascii.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"

#include <algorithm>

namespace streamld::fuzz {

namespace {

constexpr std::size_t http2_frame_header_bytes = 9;
constexpr std::size_t http2_initial_window = NGHTTP2_INITIAL_CONNECTION_WINDOW_SIZE;

std::uint32_t take_big_endian(std::string_view& rest, std::size_t length) {
    std::uint32_t value = 0;
    for (const char byte : take_bytes(rest, length))
        value = value << 8 | static_cast<unsigned char>(byte);
    return value;
}

nghttp2_hd_inflater* new_hpack_inflater() {
    nghttp2_hd_inflater* inflater = nullptr;
    require(nghttp2_hd_inflate_new(&inflater) == 0, "the HPACK decoder can be created");
    return inflater;
}

void add_response_field(http2_responses::response& into, const nghttp2_nv& field) {
    const std::string name(field.name, field.name + field.namelen);
    const std::string value(field.value, field.value + field.valuelen);
    if (into.status == 0) {
        require(name == ":status" && value.size() == 3, "the first field is the status", name);
        into.status = std::stoi(value);
        require(into.status != 500 && into.status != 101, "the status is not 500 or 101", value);
        return;
    }
    const bool is_name = !name.empty() && is_alphanumeric_or("-", name) && name == lower_case(name);
    require(is_name, "a field name is a lowercase token", name);
    for (const char* forbidden : {"connection", "keep-alive", "transfer-encoding", "upgrade"})
        require(name != forbidden, "no field is specific to the connection", name);
    const bool is_text =
        std::ranges::none_of(value, [](char c) { return is_control(c) && c != '\t'; });
    require(is_text, "a field value has no control characters", value);
    require(!value.starts_with(' ') && !value.ends_with(' '), "a field value is trimmed", name);
    into.fields[name] = value;
}

void require_complete_body(const http2_responses::response& ended, bool may_be_head) {
    require(ended.status >= 200, "a response ends after its final status");
    const bool is_bodiless = ended.status == 204 || ended.status == 304;
    require(!is_bodiless || ended.body.empty(), "204 and 304 have no body", ended.body);
    if (ended.body.empty() && (is_bodiless || may_be_head)) return;
    if (const auto length = ended.fields.find("content-length"); length != ended.fields.end())
        require(length->second == std::to_string(ended.body.size()), "a body has its length");
    const auto type = ended.fields.find("content-type");
    if (type == ended.fields.end() || ended.fields.contains("content-encoding")) return;
    if (type->second == "application/json" || type->second == "application/problem+json")
        require(ended.body.empty() || is_json(ended.body), "a body is JSON", ended.body);
}

} // namespace

http2_responses::http2_responses(const http2_script& script)
    : script_(script), inflater_(new_hpack_inflater(), nghttp2_hd_inflate_del) {}

void http2_responses::parse(std::string_view received) {
    for (auto rest = received.substr(parsed_bytes_); rest.size() >= http2_frame_header_bytes;) {
        const auto length = take_big_endian(rest, 3);
        const auto type = take_big_endian(rest, 1);
        const auto flags = take_big_endian(rest, 1);
        const auto id = take_big_endian(rest, 4);
        require(parsed_bytes_ > 0 || type == NGHTTP2_SETTINGS, "SETTINGS comes first", received);
        require(length <= 16'384, "a frame is within the default maximum size");
        if (rest.size() < length) return;
        check_frame(type, flags, id, take_bytes(rest, length));
        parsed_bytes_ += http2_frame_header_bytes + length;
    }
}

void http2_responses::check_frame(
    std::uint8_t type, std::uint8_t flags, std::uint32_t id, std::string_view payload
) {
    if (type == NGHTTP2_GOAWAY) return check_goaway(payload);
    if (type == NGHTTP2_SETTINGS || type == NGHTTP2_PING || type == NGHTTP2_WINDOW_UPDATE) return;
    require(script_.opened.contains(id), "the gateway uses only the client's streams");
    response& stream = streams_[id];
    if (type == NGHTTP2_RST_STREAM) {
        const bool is_error = take_big_endian(payload, 4) != NGHTTP2_NO_ERROR;
        require(is_error || stream.is_complete, "NO_ERROR follows only a complete response");
        stream.is_reset = true;
        return;
    }
    require(!stream.is_complete && !stream.is_reset, "nothing follows the end of a response");
    if (type == NGHTTP2_HEADERS) {
        require(stream.status < 200, "a request has one final response");
        decode_headers(stream, payload);
    } else {
        require(type == NGHTTP2_DATA && stream.status >= 200, "only DATA follows the headers");
        stream.body += payload;
        body_bytes_ += payload.size();
        require(
            script_.changes_windows || body_bytes_ <= http2_initial_window,
            "DATA stays within the window"
        );
    }
    stream.is_complete = (flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (stream.is_complete) require_complete_body(stream, script_.maybe_head.contains(id));
}

void http2_responses::check_goaway(std::string_view payload) {
    const auto last = take_big_endian(payload, 4);
    const auto error = take_big_endian(payload, 4);
    require(error != NGHTTP2_INTERNAL_ERROR, "no input causes an internal error", payload);
    require(last <= last_stream_id_.value_or(last), "the last stream ID never increases");
    for (const auto& [id, stream] : streams_)
        require(id <= last || stream.status == 0, "GOAWAY includes every answered request");
    last_stream_id_ = last;
    has_connection_error_ |= error != NGHTTP2_NO_ERROR;
}

void http2_responses::decode_headers(response& into, std::string_view block) {
    into = {};
    for (int progress = 0; (progress & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
        nghttp2_nv field{};
        const auto* const bytes = reinterpret_cast<const std::uint8_t*>(block.data());
        const auto used =
            nghttp2_hd_inflate_hd2(inflater_.get(), &field, &progress, bytes, block.size(), 1);
        require(used >= 0, "a header block is valid HPACK");
        block.remove_prefix(static_cast<std::size_t>(used));
        if ((progress & NGHTTP2_HD_INFLATE_EMIT) != 0) add_response_field(into, field);
    }
    nghttp2_hd_inflate_end_headers(inflater_.get());
}

bool http2_responses::is_settled() const {
    const bool may_be_blocked = script_.changes_windows || body_bytes_ >= http2_initial_window;
    const auto is_answered = [&](std::uint32_t id) {
        const auto found = streams_.find(id);
        if (found == streams_.end()) return id > last_stream_id_.value_or(id);
        const response& stream = found->second;
        if (stream.is_complete || stream.is_reset) return true;
        return stream.status >= 200 &&
               (may_be_blocked || !stream.fields.contains("content-length"));
    };
    return has_connection_error_ || std::ranges::all_of(script_.awaited, is_answered);
}

bool http2_responses::is_successful() const {
    const auto has_succeeded = [&](std::uint32_t id) {
        const auto found = streams_.find(id);
        return found != streams_.end() && found->second.status >= 200 && found->second.status < 400;
    };
    return !has_connection_error_ && !script_.awaited.empty() &&
           std::ranges::all_of(script_.awaited, has_succeeded);
}

} // namespace streamld::fuzz
