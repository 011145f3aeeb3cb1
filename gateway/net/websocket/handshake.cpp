// The opening handshake of websocket_connection.

#include "base/ascii.hpp"
#include "base/nothrow.hpp"
#include "net/http_connection.hpp"
#include "net/websocket/connection.hpp"
#include "net/websocket/stream.hpp"

#include <boost/beast/http/rfc7230.hpp>

namespace streamld::net {

namespace http = boost::beast::http;
namespace websocket = boost::beast::websocket;

namespace {

struct deflate_offer {
    std::string_view text;
    bool names_server_window = false;
};

/// Beast accepts any window for the server, but shared frames are compressed with the largest.
bool is_supported_parameter(std::string_view name, std::string_view value) noexcept {
    if (name == "server_max_window_bits") return value == "15";
    return name == "client_max_window_bits" || name.ends_with("_no_context_takeover");
}

/// Beast considers only one offer, so it gets the first that the gateway supports, if any.
deflate_offer select_deflate_offer(const request& head) {
    for (const header_field& field : head.headers) {
        if (!equals_ignoring_case(field.name, "Sec-WebSocket-Extensions")) continue;
        // http::ext_list would give an offer without parameters those of the previous offer.
        for (std::string_view rest = field.value; !rest.empty();) {
            deflate_offer offer{take_until(rest, ',')};
            const std::string_view extension = offer.text.substr(0, offer.text.find(';'));
            bool is_usable = equals_ignoring_case(trimmed(extension), "permessage-deflate");
            for (const auto& [name, value] :
                 http::param_list(offer.text.substr(extension.size()))) {
                offer.names_server_window |= name == "server_max_window_bits";
                is_usable &= is_supported_parameter(name, value);
            }
            if (is_usable) return offer;
        }
    }
    return {};
}

/// A key is 16 bytes in base64 (RFC 6455, 4.2.1). Beast checks only that it is not longer.
bool is_websocket_key(std::string_view key) noexcept {
    return key.size() == 24 && key.ends_with("==") && is_alphanumeric_or("+/", key.substr(0, 22));
}

/// Omits a repeated or malformed field, so that Beast rejects the request.
websocket::request_type to_beast_request(const request& head) {
    const auto single = [&head](std::string_view name) {
        return head.count(name) == 1 ? *head.find(name) : std::string_view{};
    };
    websocket::request_type converted(http::string_to_verb(head.method), "/", head.version);
    converted.set(http::field::host, single("Host"));
    converted.set(http::field::connection, "upgrade");
    converted.set(http::field::upgrade, "websocket");
    converted.set(http::field::sec_websocket_version, single("Sec-WebSocket-Version"));
    if (const auto key = single("Sec-WebSocket-Key"); is_websocket_key(key))
        converted.set(http::field::sec_websocket_key, key);
    if (head.expects_continue) converted.set(http::field::expect, "100-continue");
    return converted;
}

refusal to_refusal(const boost::system::error_code& ec, const request& head) {
    if (ec == websocket::error::bad_method)
        return {400, "A WebSocket handshake must be a GET request."};
    // Beast checks the key first, but other versions of the protocol need not have one.
    if (ec == websocket::error::no_sec_key && head.find("Sec-WebSocket-Version") == "13")
        return {400, "Send one Sec-WebSocket-Key: 16 random bytes in base64."};
    return {426, "Send Sec-WebSocket-Version: 13."};
}

} // namespace

boost::asio::awaitable<std::optional<refusal>> websocket_connection::accept(
    const request& head, std::string subprotocol, bool allows_compression
) {
    if (!head.wants_upgrade)
        co_return refusal{
            426,
            "This path requires a WebSocket handshake: HTTP/1.1 with Upgrade: websocket and "
            "Connection: Upgrade."};
    if (head.has_body) co_return refusal{400, "A WebSocket handshake must not have a body."};

    websocket::request_type upgrade = to_beast_request(head);
    const deflate_offer offer = allows_compression ? select_deflate_offer(head) : deflate_offer{};
    upgrade.set(http::field::sec_websocket_extensions, offer.text);
    stream_->set_option(websocket::permessage_deflate{
        .server_enable = true,
        .server_no_context_takeover = true,
        .client_no_context_takeover = true});
    stream_->set_option(websocket::stream_base::decorator([&](websocket::response_type& response) {
        response.set(http::field::server, "streamld");
        if (!subprotocol.empty()) response.set(http::field::sec_websocket_protocol, subprotocol);
        const std::string agreed = response[http::field::sec_websocket_extensions];
        if (agreed.empty()) return;
        // Beast omits the confirmation that RFC 7692, 7.1.2.1 requires.
        if (offer.names_server_window)
            response.set(
                http::field::sec_websocket_extensions, agreed + "; server_max_window_bits=15"
            );
        // The negotiation is done, and the filter replaces Beast's inflater.
        stream_->set_option(websocket::permessage_deflate{});
        transport_.compression.emplace();
    }));
    const auto result = co_await stream_->async_accept(upgrade, nothrow);
    // The first decorator refers to local variables.
    stream_->set_option(websocket::stream_base::decorator([](websocket::response_type&) {}));
    if (const auto& [ec] = result; ec) co_return to_refusal(ec, head);
    co_return std::nullopt;
}

void websocket_connection::attach(std::unique_ptr<http_stream> upgraded) {
    auto [connection, early_input] = dynamic_cast<http_connection&>(*upgraded).hand_over();
    connection->context.shard_probes.request_answered(101);
    connection->clear_deadline();
    memory_.emplace(connection->context.memory);
    connection->on_tick = [this](clock::time_point now) { on_tick(now); };
    transport_.attach(std::move(connection), std::move(early_input));
    transport_.release_output();
}

} // namespace streamld::net
