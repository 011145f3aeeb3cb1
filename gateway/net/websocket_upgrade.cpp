#include "net/websocket_upgrade.hpp"

#include "net/http_connection.hpp"
#include "net/websocket_handshake.hpp"
#include "net/websocket_parser.hpp"

#include <boost/assert.hpp>

#include <utility>

namespace streamld::net {

std::unique_ptr<websocket_connection>
accept_websocket(std::unique_ptr<http_stream> asked, const websocket_terms& terms) {
    const request& head = asked->current();
    BOOST_ASSERT(!upgrade_fault(head));
    const std::string answer = upgrade_answer(
        *head.find("Sec-WebSocket-Key"), terms.subprotocol, terms.deflate.value_or("")
    );
    auto [link, already_read] = dynamic_cast<http_connection&>(*asked).hand_over();
    link->context.shard_probes.request_answered(101);
    if (head.expects_continue) // RFC 9110, 7.8.
        link->out.push_copy("HTTP/1.1 100 Continue\r\n\r\n");
    link->out.push_copy(answer);
    return std::make_unique<websocket_connection>(
        std::move(link),
        std::move(already_read),
        websocket_parser{terms.message_bytes_max, terms.deflate.has_value()}
    );
}

} // namespace streamld::net
