#include "net/http2/request_head.hpp"

#include "base/ascii.hpp"
#include "net/head_parser.hpp"

namespace streamld::net::http2 {

void request_head::add(std::string_view name, std::string_view value) {
    bytes_ += field_size(name, value);
    ++fields_;
    if (exceeded()) return;
    if (name == ":method") method_ = value;
    if (name == ":path") path_ = value;
    if (name == ":authority") authority_ = value;
    // A Host that differs from :authority stays, so the parser finds two and refuses the request.
    const bool repeats_authority = name == "host" && equals_ignoring_case(value, authority_);
    if (name.starts_with(':') || repeats_authority) return;
    text_.append(name).append(": ").append(value).append("\r\n");
}

std::optional<http2_limit> request_head::exceeded() const noexcept {
    if (fields_ > limits_.http2_header_count_max) return http2_limit::header_count;
    if (bytes_ > limits_.head_bytes_max) return http2_limit::header_size;
    return std::nullopt;
}

std::optional<refusal> request_head::parse(request& out) {
    out.method = method_;
    if (exceeded())
        return refusal{431, "The request headers are too large. Send fewer or shorter headers."};
    if (method_ == "CONNECT") return refusal{400, "The CONNECT method is not supported."};
    if (!path_.starts_with('/') && path_ != "*")
        return refusal{400, "The request target must begin with a slash."};
    std::string start = method_ + ' ' + path_ + " HTTP/1.1\r\n";
    if (!authority_.empty()) start.append("host: ").append(authority_).append("\r\n");
    text_.insert(0, start).append("\r\n");
    auto refused = parse_head(text_, limits_.target_bytes_max, out);
    out.version = 20;
    out.has_body = out.content_length != 0U;
    return refused;
}

} // namespace streamld::net::http2
