#include "net/response_head.hpp"

#include <boost/beast/http/status.hpp>

#include <ctime>
#include <string_view>

namespace streamld::net {

namespace http = boost::beast::http;

// Made once a second. The names are English, since nothing here sets a locale.
std::string_view http_date() {
    static thread_local std::time_t made_at = 0;
    static thread_local char text[sizeof "Sun, 06 Nov 1994 08:49:37 GMT"];
    const auto now = std::time(nullptr);
    if (now != made_at) {
        std::tm utc{};
        gmtime_r(&now, &utc);
        std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &utc);
        made_at = now;
    }
    return {text, sizeof text - 1};
}

namespace {

std::string_view reason_phrase(int status) {
    if (status == 425) return "Too Early"; // Which Beast knows from Boost 1.85 on.
    const auto phrase = http::obsolete_reason(static_cast<http::status>(status));
    return {phrase.data(), phrase.size()};
}

void append_header(std::string& out, std::string_view name, std::string_view value) {
    out += name;
    out += ": ";
    out += value;
    out += "\r\n";
}

void append_connection(std::string& out, const response_framing& framing, bool offers_upgrade) {
    std::string options;
    if (!framing.keeps_alive) {
        options = "close";
    } else if (framing.says_keep_alive) {
        options = "keep-alive";
    }
    // An Upgrade header is hop by hop (RFC 9110, 7.8).
    if (offers_upgrade) options += options.empty() ? "Upgrade" : ", Upgrade";
    if (!options.empty()) append_header(out, "Connection", options);
}

} // namespace

bool may_have_body(int status) noexcept {
    return status >= 200 && status != 204 && status != 304;
}

std::string response_head(const response& answer, const response_framing& framing) {
    std::string out;
    out.reserve(256 + answer.headers.size() + answer.body.size());
    out += "HTTP/1.1 ";
    out += std::to_string(answer.status);
    out += ' ';
    out += reason_phrase(answer.status);
    out += "\r\n";
    out += answer.headers;
    append_header(out, "Date", http_date());
    if (framing.is_chunked) append_header(out, "Transfer-Encoding", "chunked");
    if (framing.content_length) {
        append_header(out, "Content-Length", std::to_string(*framing.content_length));
    }
    append_connection(out, framing, answer.has_upgrade);
    out += "\r\n";
    return out;
}

} // namespace streamld::net
