#include "api/exchange/answers.hpp"

#include "api/exchange/conditions.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/text_file.hpp"

namespace streamld::api {

namespace {

/// `http://h` becomes `ws://h`, `https://h` becomes `wss://h`.
std::string websocket_url(std::string_view host_url) {
    constexpr std::string_view http = "http";
    return "ws" + std::string(host_url.substr(host_url.starts_with(http) ? http.size() : 0));
}

std::string capture_source_json(const store::capture_status& capture) {
    std::string out;
    json_object source(out);
    source.text("table", capture.table).raw("columns", store::column_names_json(capture.columns));
    source.close();
    return out;
}

constexpr std::size_t empty_body_bytes_max = 4096;

bool has_no_content(std::string_view body) {
    constexpr std::string_view spaces = " \t\r\n";
    body = trimmed(without_byte_order_mark(body), spaces);
    if (body.starts_with('{')) return trimmed(body.substr(1), spaces) == "}";
    return body.empty() || body == "null";
}

} // namespace

const std::string& json_headers() {
    static const std::string always = [] {
        net::response lines;
        lines.set("Content-Type", "application/json");
        lines.set("Cache-Control", "no-cache");
        lines.set("Link", context_link);
        return lines.headers;
    }();
    return always;
}

net::response json_answer(int status) {
    net::response answer(status);
    answer.headers.reserve(2 * json_headers().size()); // Room for what an answer adds.
    answer.headers = json_headers();
    return answer;
}

void append_stream(
    std::string& out,
    const store::stream_info& info,
    const store::capture_status* capture,
    bool is_stale
) {
    const auto& bounds = info.bounds;
    json_object object(out);
    object.text("stream", info.stream).text("epoch", bounds.epoch).number("head", bounds.head);
    if (const auto oldest = bounds.oldest_available()) object.number("oldestAvailable", *oldest);
    object.number("count", bounds.head - bounds.horizon).number("createdAt", info.created_at);
    if (info.last_event_at) object.number("lastEventAt", *info.last_event_at);
    if (bounds.floor() < bounds.horizon) object.boolean("compacted", true);
    if (bounds.is_closed) object.boolean("closed", true);
    if (bounds.is_abandoned) object.text("reason", "abandoned");
    if (capture != nullptr) object.raw("capture", capture_source_json(*capture));
    if (is_stale) object.boolean("stale", true);
    object.close();
}

std::string status_tag(const exchange& request, const store::stream_info& info, bool is_stale) {
    std::string tag = stream_tag(info.bounds);
    if (info.bounds.floor() < info.bounds.horizon) tag.insert(tag.size() - 1, "-compacted");
    if (const auto* capture = request.shard.hub.stale.captures()->find(info.stream)) {
        const auto hash = std::to_string(std::hash<std::string>()(capture_source_json(*capture)));
        tag.insert(tag.size() - 1, (is_stale ? "-stale-" : "-captured-") + hash);
    } else if (is_stale) {
        tag.insert(tag.size() - 1, "-stale");
    }
    return tag;
}

net::response stream_answer(const exchange& request, int status, const store::stream_info& info) {
    auto answer = json_answer(status);
    const bool is_stale = request.shard.hub.stale.has(info.stream);
    append_stream(
        answer.body, info, request.shard.hub.stale.captures()->find(info.stream), is_stale
    );
    answer.set("ETag", status_tag(request, info, is_stale));
    // StreamLD's SSE binding requires the bare sequence number as the ID.
    answer.set(
        "Link",
        "</streams/" + percent_encode(info.stream) +
            "/events?id=sequence>; rel=\"https://openfaster.org/streamld#sse\"; "
            "type=\"text/event-stream\""
    );
    answer.set(
        "Link",
        '<' + websocket_url(request.host_url()) +
            "/replication>; rel=\"https://openfaster.org/streamld#websocket-replication\""
    );
    return answer;
}

void add_addresses(const exchange& request, net::response& answer) {
    const std::string up = request.names.empty() ? "" : "../../"; // /events, /streams/{s}/events
    const std::string relation = "; rel=\"https://openfaster.org/streamld#";
    answer.set("Link", '<' + up + "replication>" + relation + "websocket-replication\"");
    answer.set(
        "Link-Template",
        '"' + up + "streams/{stream}/events\"" + relation + "events\", \"" + up +
            "streams/{stream}/consumers/{consumer}\"" + relation + "consumer\""
    );
}

net::response not_modified(const std::string& tag) {
    net::response answer(304);
    answer.set("ETag", tag);
    answer.set("Cache-Control", "no-cache");
    return answer;
}

void refuse_mirrored(const shard_services& shard, std::string_view stream) {
    if (shard.shared.mirroring == nullptr || !shard.hub.limits().mirrored.has(stream)) return;
    throw problem(
        kind::forbidden,
        quote_input(stream) +
            " is read-only because this gateway mirrors it; publish to the upstream gateway"
    );
}

void refuse_on_replica(const shard_services& shard) {
    if (!shard.hub.limits().replica.is_enabled) return;
    throw problem(
        kind::forbidden,
        "this gateway is a read-only replica; send writes to a gateway on the primary"
    );
}

void refuse_while_draining(const exchange& request, std::string_view what) {
    if (request.shared.is_draining)
        throw problem(
            kind::shutting_down,
            "the gateway is shutting down and accepts no new " + std::string(what) +
                "; retry later or use another gateway"
        );
}

boost::asio::awaitable<void> read_body(exchange& request, std::size_t bytes_max) {
    auto state = co_await request.http->read_body(bytes_max);
    if (state == net::body_state::ready && request.http->memory().budget() != nullptr) {
        const memory_demand demand = publish_demand(request.http->body().size());
        const bool has_memory = co_await request.http->hold_memory(demand);
        if (!has_memory) state = net::body_state::no_memory;
    }
    switch (state) {
    case net::body_state::ready:
        reauthorize(request); // It may have taken minutes.
        if (must_wait_for_revocations(request)) co_await wait_for_revocations(request);
        co_return;
    case net::body_state::too_large:
        throw problem(
            kind::payload_too_large,
            "the body exceeds the limit of " + std::to_string(bytes_max) + " bytes"
        );
    case net::body_state::no_memory:
        throw memory_refusal(request);
    case net::body_state::timed_out:
        throw problem(kind::invalid_request, 408, "the body did not arrive in time");
    case net::body_state::cut:
    case net::body_state::malformed:
        throw problem(kind::invalid_request, "the body is incomplete or malformed");
    }
}

boost::asio::awaitable<store::stream_info> require_stream(exchange& request, std::string stream) {
    auto info = co_await request.read(&store::log_reader::info, std::move(stream));
    if (!info)
        throw problem(
            kind::unknown_stream,
            "the stream does not exist; it was never created, or it was deleted"
        );
    co_return std::move(*info);
}

void expose_headers(exchange& request, std::string_view names) {
    for (auto& [name, value] : request.common_headers)
        if (name == "Access-Control-Expose-Headers") value.append(", ").append(names);
}

void set_exposed(
    exchange& request, net::response& answer, std::string_view name, std::string_view value
) {
    answer.set(name, value);
    expose_headers(request, name);
}

void keep_from_running(exchange& request) {
    auto& headers = request.common_headers;
    headers.emplace_back("X-Content-Type-Options", "nosniff");
    headers.emplace_back("Content-Security-Policy", "sandbox; default-src 'none'");
    headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
}

boost::asio::awaitable<void> require_empty_body(exchange& request, std::string_view advice) {
    try {
        co_await read_body(request, empty_body_bytes_max);
        if (has_no_content(request.http->body())) co_return;
    } catch (const problem& failure) {
        // A 413 would suggest that a smaller body is accepted.
        if (failure.which() != kind::payload_too_large) throw;
    }
    throw problem(
        kind::invalid_payload, "this request does not accept a body; " + std::string(advice)
    );
}

} // namespace streamld::api
