// The parts of HTTP: a request's head, a chunked body, an event stream.
#include "fuzz/oracle.hpp"
#include "fuzz/targets.hpp"
#include "http_client/event_stream.hpp"
#include "net/chunked_decoder.hpp"
#include "net/forwarding.hpp"
#include "net/head_parser.hpp"

#include <charconv>

namespace streamld::fuzz {

namespace {

constexpr std::size_t target_bytes_max = 100;
constexpr std::size_t chunked_bytes_max = 48;

std::size_t head_end_of(arrival bytes) {
    std::string arrived;
    auto end = std::string::npos;
    while (end == std::string::npos && bytes.bytes_left() > 0) {
        const auto looked_at = arrived.size();
        end = net::find_head_end(arrived += bytes.next(), looked_at);
    }
    return end;
}

std::string head_text(const net::request& head) {
    std::string text(head.method);
    text.append(" ").append(head.target).append(head.version == 10 ? " HTTP/1.0" : " HTTP/1.1");
    for (const auto& [name, value] : head.headers)
        text.append("\r\n").append(name).append(": ").append(value);
    return text + "\r\n\r\n";
}

void require_unambiguous(const net::request& head) {
    const auto codings = head.count("Transfer-Encoding");
    require(head.count("Content-Length") + codings <= 1, "a body has one length");
    require(head.has_body == (codings == 1 || head.content_length > 0U), "a length means a body");
    auto text = head_text(head);
    net::request again;
    require(
        !net::parse_head(text, target_bytes_max, again),
        "a head that was taken can be passed on",
        text
    );
    require(head_text(again) == head_text(head), "it stays the same then");
}

void require_harmless_forwarding(const net::request& head) {
    net::trusted_proxies trusted;
    const net::peer proxy{.is_unix = true};
    require(net::read_forwarding(head, proxy, trusted).client == proxy, "no stranger is believed");
    require(trusted.add("unix") && trusted.add("192.0.2.0/25"), "proxies can be trusted");
    const auto said = net::read_forwarding(head, proxy, trusted);
    const auto link = said.scheme + said.host + said.prefix;
    require(link.find_first_of(" \t\"<>\\@?#") == link.npos, "a proxy cannot break a link", link);
}

struct dechunked {
    net::chunked_decoder::progress end = net::chunked_decoder::progress::need_more;
    std::string body;
    std::size_t bytes_left = 0;

    bool operator==(const dechunked&) const = default;
};

dechunked dechunk(arrival bytes) {
    net::chunked_decoder decoder;
    dechunked got;
    while (got.end == net::chunked_decoder::progress::need_more && bytes.bytes_left() > 0) {
        auto piece = bytes.next();
        got.end = decoder.feed(piece, got.body, chunked_bytes_max);
        got.bytes_left = piece.size() + bytes.bytes_left();
    }
    return got;
}

/// Line by line, as a proxy may read it.
void require_chunks_of(const dechunked& got, std::string_view rest) {
    std::string_view body = got.body;
    for (;;) {
        const auto line = take_part(rest);
        std::size_t size = 0;
        std::from_chars(line.begin(), line.end(), size, 16);
        if (size == 0) break;
        require(take_bytes(rest, size) == take_bytes(body, size), "a body is its chunks");
        require(take_part(rest) == "\r", "a line's end follows a chunk");
    }
    while (take_part(rest).size() > 1)
        continue;
    require(body.empty() && rest.size() == got.bytes_left, "the next request begins behind it");
}

std::vector<std::string> stream_messages(arrival bytes) {
    std::vector<std::string> messages;
    http_client::event_stream reader([&](const auto& one) {
        messages.push_back(one.name + '\n' + one.id + '\n' + one.data);
    });
    while (bytes.bytes_left() > 0)
        reader.add(bytes.next());
    return messages;
}

} // namespace

bool try_http_head(std::string_view input) {
    const auto end = head_end_of(arrival::whole(input));
    require(end == head_end_of(arrival::in_pieces(input)), "cuts change nothing");
    if (end == std::string::npos) return false;
    std::string text(input.substr(0, end));
    net::request head;
    if (net::parse_head(text, target_bytes_max, head)) return false;
    require_unambiguous(head);
    require_harmless_forwarding(head);
    return true;
}

bool try_chunked_body(std::string_view input) {
    const auto got = dechunk(arrival::whole(input));
    require(got == dechunk(arrival::in_pieces(input)), "cuts change nothing");
    require(got.body.size() <= chunked_bytes_max, "a body keeps its limit");
    if (got.end != net::chunked_decoder::progress::done) return false;
    require_chunks_of(got, input);
    return true;
}

bool try_event_stream(std::string_view input) {
    const auto messages = stream_messages(arrival::whole(input));
    require(messages == stream_messages(arrival::in_pieces(input)), "cuts change nothing");
    return !messages.empty();
}

} // namespace streamld::fuzz
