#include "bench/dialect.hpp"

#include "bench/http.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

namespace streamld::bench {

namespace {

std::string get(const std::string& path, std::string_view headers) {
    std::string request = "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n";
    return request.append(headers).append("\r\n");
}

std::string events_of(const std::string& stream) {
    return "/streams/" + stream + "/events";
}

std::string from(const std::string& path, char separator, std::uint64_t after) {
    return path + separator + "after=" + std::to_string(after);
}

constexpr std::string_view websocket_headers =
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

std::string subscribe_websocket(const std::string& stream, std::uint64_t after) {
    return get(from("/replication?stream=" + stream, '&', after), websocket_headers);
}

std::string subscribe_sse(const std::string& stream, std::uint64_t after) {
    return get(events_path(stream, after), "Accept: text/event-stream\r\n");
}

std::string read_ndjson(const std::string& stream, std::uint64_t after) {
    return get(events_path(stream, after), "Accept: application/x-ndjson\r\n");
}

// More than one line is a batch.
void append_post(std::string& out, const publisher_place& place, std::string_view payload) {
    const auto is_batch = payload.find('\n') != std::string_view::npos;
    const auto start = out.size();
    const auto path = events_of(place.stream) + (place.key.empty() ? "" : "?key=" + place.key);
    out += http_post(path, is_batch ? "application/x-ndjson" : "application/json", payload);
    add_bearer_token(out, start, place.token);
    if (place.key.empty()) return;
    out.insert(out.find("\r\n", start), "\r\nIdempotency-Key: " + place.idempotency_key);
}

// ---------------------------------------------------------------- ntfy

std::string subscribe_ntfy_websocket(const std::string& stream, std::uint64_t /*after*/) {
    return get('/' + stream + "/ws", websocket_headers);
}

std::string subscribe_ntfy_sse(const std::string& stream, std::uint64_t /*after*/) {
    return get('/' + stream + "/sse", "");
}

// ntfy sends the head of a WebSocket before it has subscribed, and then an `open` message.
std::size_t ntfy_greeting_size(std::string_view received) {
    const std::size_t head = http_head_size(received);
    return received.contains(R"("event":"open")") ? head : 0;
}

void append_ntfy(std::string& out, const publisher_place& place, std::string_view payload) {
    out += http_post('/' + place.stream, "text/plain", payload);
}

// ---------------------------------------------------------------- Redis

std::size_t size_through(std::string_view received, std::string_view end) {
    const auto found = received.find(end);
    return found == std::string_view::npos ? 0 : found + end.size();
}

std::size_t line_size(std::string_view received) {
    if (received.starts_with("-")) throw std::runtime_error(std::string(received));
    return size_through(received, "\r\n");
}

void append_command(std::string& out, std::initializer_list<std::string_view> words) {
    out.append("*").append(std::to_string(words.size())).append("\r\n");
    for (const auto word : words)
        out.append("$")
            .append(std::to_string(word.size()))
            .append("\r\n")
            .append(word)
            .append("\r\n");
}

std::string subscribe_redis(const std::string& stream, std::uint64_t) {
    std::string out;
    append_command(out, {"SUBSCRIBE", stream});
    return out;
}

std::size_t redis_greeting_size(std::string_view received) {
    return size_through(received, "\r\n:1\r\n");
}

void append_redis(std::string& out, const publisher_place& place, std::string_view payload) {
    append_command(out, {"PUBLISH", place.stream, payload});
}

void append_xadd(std::string& out, const publisher_place& place, std::string_view payload) {
    append_command(out, {"XADD", place.stream, "*", "p", payload});
}

// "$15\r\n1526919030474-0\r\n"
std::size_t bulk_size(std::string_view received) {
    const auto first = line_size(received);
    const auto second = first == 0 ? 0 : size_through(received.substr(first), "\r\n");
    return second == 0 ? 0 : first + second;
}

// ---------------------------------------------------------------- NATS

constexpr std::string_view nats_connect = "CONNECT {\"verbose\":false,\"pedantic\":false}\r\n";

std::string subscribe_nats(const std::string& stream, std::uint64_t) {
    return std::string(nats_connect) + "SUB " + stream + " 1\r\nPING\r\n";
}

std::string nats_hello(const publisher_place&) {
    return std::string(nats_connect) + "PING\r\n";
}

std::size_t nats_greeting_size(std::string_view received) {
    return size_through(received, "PONG\r\n");
}

void append_nats(std::string& out, const publisher_place& place, std::string_view payload) {
    out.append("PUB ").append(place.stream).append(" ").append(std::to_string(payload.size()));
    out.append("\r\n").append(payload).append("\r\n");
}

std::string inbox_of(const publisher_place& place) {
    return "_INBOX.bench." + std::to_string(place.connection);
}

std::string jetstream_hello(const publisher_place& place) {
    return std::string(nats_connect) + "SUB " + inbox_of(place) + " 1\r\nPING\r\n";
}

void append_jetstream(std::string& out, const publisher_place& place, std::string_view payload) {
    out.append("PUB ").append(place.stream).append(" ").append(inbox_of(place)).append(" ");
    out.append(std::to_string(payload.size())).append("\r\n").append(payload).append("\r\n");
}

// "MSG _INBOX.. 1 28\r\n{...}\r\n"
std::size_t jetstream_answer_size(std::string_view received) {
    const auto size = bulk_size(received);
    if (size != 0 && received.substr(0, size).find("\"error\"") != std::string_view::npos)
        throw std::runtime_error(std::string(received.substr(0, size)));
    return size;
}

// ---------------------------------------------------------------- MQTT 3.1.1, QoS 0

void append_mqtt_length(std::string& out, std::size_t length) {
    do {
        const auto more = length > 127 ? 128U : 0U;
        out.push_back(static_cast<char>((length & 127) | more));
        length >>= 7;
    } while (length > 0);
}

void append_mqtt_text(std::string& out, std::string_view text) {
    out.push_back(static_cast<char>(text.size() >> 8));
    out.push_back(static_cast<char>(text.size() & 255));
    out.append(text);
}

std::string mqtt_packet(char type, std::string_view body) {
    std::string out(1, type);
    append_mqtt_length(out, body.size());
    return out.append(body);
}

// A clean session without a name and without keep-alive.
std::string mqtt_hello(const publisher_place&) {
    return mqtt_packet('\x10', std::string_view("\0\4MQTT\4\2\0\0\0\0", 12));
}

std::string subscribe_mqtt(const std::string& stream, std::uint64_t) {
    std::string body("\0\1", 2);
    append_mqtt_text(body, stream);
    body.push_back('\0');
    return mqtt_hello({}) + mqtt_packet('\x82', body);
}

// CONNACK is four bytes, SUBACK five.
std::size_t mqtt_greeting_size(std::string_view received) {
    return received.size() < 9 ? 0 : 9;
}

std::size_t mqtt_hello_answer_size(std::string_view received) {
    return received.size() < 4 ? 0 : 4;
}

// The line end is the bench's: it lets the reader find where the payload ends.
void append_mqtt(std::string& out, const publisher_place& place, std::string_view payload) {
    std::string body;
    append_mqtt_text(body, place.stream);
    out += mqtt_packet('\x30', body.append(payload).append("\n"));
}

// ---------------------------------------------------------------- all of them

constexpr std::array dialects{
    dialect{
        "websocket",
        framing::websocket,
        false,
        true,
        subscribe_websocket,
        http_head_size,
        nullptr,
        nullptr,
        append_post,
        http_answer_size},
    dialect{
        "sse",
        framing::lines,
        false,
        true,
        subscribe_sse,
        http_head_size,
        nullptr,
        nullptr,
        append_post,
        http_answer_size},
    dialect{
        "ndjson",
        framing::lines,
        false,
        true,
        read_ndjson,
        http_head_size,
        nullptr,
        nullptr,
        append_post,
        http_answer_size},
    dialect{
        "ntfy-websocket",
        framing::websocket,
        false,
        true,
        subscribe_ntfy_websocket,
        ntfy_greeting_size,
        nullptr,
        nullptr,
        append_ntfy,
        http_answer_size},
    dialect{
        "ntfy-sse",
        framing::lines,
        false,
        true,
        subscribe_ntfy_sse,
        ntfy_greeting_size,
        nullptr,
        nullptr,
        append_ntfy,
        http_answer_size},
    dialect{
        "redis",
        framing::lines,
        true,
        true,
        subscribe_redis,
        redis_greeting_size,
        nullptr,
        nullptr,
        append_redis,
        line_size},
    dialect{
        "redis-stream",
        framing::lines,
        true,
        true,
        nullptr,
        nullptr,
        nullptr,
        nullptr,
        append_xadd,
        bulk_size},
    dialect{
        "nats",
        framing::lines,
        true,
        false,
        subscribe_nats,
        nats_greeting_size,
        nats_hello,
        nats_greeting_size,
        append_nats,
        nullptr},
    dialect{
        "jetstream",
        framing::lines,
        true,
        true,
        nullptr,
        nullptr,
        jetstream_hello,
        nats_greeting_size,
        append_jetstream,
        jetstream_answer_size},
    dialect{
        "mqtt",
        framing::lines,
        true,
        false,
        subscribe_mqtt,
        mqtt_greeting_size,
        mqtt_hello,
        mqtt_hello_answer_size,
        append_mqtt,
        nullptr},
};

} // namespace

std::string events_path(const std::string& stream, std::uint64_t after) {
    return from(events_of(stream), '?', after);
}

const dialect& dialect_named(std::string_view name) {
    const auto* found = std::ranges::find(dialects, name, &dialect::name);
    if (found == dialects.end()) throw std::runtime_error("unknown protocol " + std::string(name));
    return *found;
}

} // namespace streamld::bench
