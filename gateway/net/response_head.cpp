#include "net/response_head.hpp"

#include "base/concat.hpp"

#include <boost/beast/http/status.hpp>

#include <ctime>
#include <ostream> // Boost 1.81 uses it in status.hpp, but does not include it.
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

[[gnu::noinline]] std::string_view reason_phrase(int status) {
    if (status == 425) return "Too Early"; // Which Beast knows from Boost 1.85 on.
    const auto phrase = http::obsolete_reason(static_cast<http::status>(status));
    return {phrase.data(), phrase.size()};
}

/// Successive responses usually have the same status, so the last line is kept.
std::string_view status_line(int status) {
    static thread_local int last_status = 0;
    static thread_local std::string line;
    if (status != last_status) {
        line = concat("HTTP/1.1 ", decimal(status), " ", reason_phrase(status), "\r\n");
        last_status = status;
    }
    return line;
}

// Connection must name an Upgrade header, because that is hop by hop (RFC 9110, 7.8).
std::string_view connection_line(const response_framing& framing, bool has_upgrade) {
    if (!framing.keeps_alive)
        return has_upgrade ? "Connection: close, Upgrade\r\n" : "Connection: close\r\n";
    if (framing.says_keep_alive)
        return has_upgrade ? "Connection: keep-alive, Upgrade\r\n" : "Connection: keep-alive\r\n";
    return has_upgrade ? "Connection: Upgrade\r\n" : std::string_view();
}

} // namespace

bool may_have_body(int status) noexcept {
    return status >= 200 && status != 204 && status != 304;
}

[[gnu::flatten]] std::string
response_head(const response& answer, const response_framing& framing, std::string_view body) {
    const std::string_view none;
    const decimal length(framing.content_length.value_or(0));
    return concat(
        status_line(answer.status),
        answer.headers,
        "Date: ",
        http_date(),
        framing.is_chunked ? "\r\nTransfer-Encoding: chunked" : none,
        framing.content_length ? "\r\nContent-Length: " : none,
        framing.content_length ? std::string_view(length) : none,
        "\r\n",
        connection_line(framing, answer.has_upgrade),
        "\r\n",
        body
    );
}

} // namespace streamld::net
