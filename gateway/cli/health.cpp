#include "cli/health.hpp"

#include "http_client/connection.hpp"
#include "server/greeting.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>

namespace streamld::app {

namespace {

template <class Stream, class Endpoint>
std::string ask_in_the_clear(const Endpoint& at, std::chrono::milliseconds timeout) {
    Stream gateway;
    gateway.expires_after(timeout);
    gateway.connect(at);
    // Without a Host, which any gateway takes.
    gateway << "GET /healthz HTTP/1.0\r\n\r\n" << std::flush;
    std::string version;
    std::string status;
    gateway >> version >> status;
    if (!gateway)
        return gateway.error() ? gateway.error().message()
                               : "the connection was closed without a response";
    if (status != "200") return "the response has status " + status;
    return {};
}

std::string ask_over_tls(const std::string& url, std::chrono::milliseconds timeout) {
    try {
        // Its certificate is for the name that clients know.
        http_client::connection gateway{{.url = url, .is_anyone_trusted = true}};
        const http_client::response answer =
            gateway.send({.path = "/healthz", .connect_timeout = timeout, .silence_max = timeout});
        return answer.status == 200 ? ""
                                    : "the response has status " + std::to_string(answer.status);
    } catch (const http_client::no_answer& fault) {
        return fault.what();
    }
}

} // namespace

std::string
fault_of_gateway(const net::listen_address& at, bool is_secure, std::chrono::milliseconds timeout) {
    using boost::asio::ip::tcp;
    using boost::asio::local::stream_protocol;
    if (at.is_unix())
        return ask_in_the_clear<stream_protocol::iostream>(
            stream_protocol::endpoint{at.path}, timeout
        );
    if (is_secure) return ask_over_tls(url_of(at, is_secure), timeout);
    return ask_in_the_clear<tcp::iostream>(seen_from_here(at).endpoint, timeout);
}

} // namespace streamld::app
