#include "server/greeting.hpp"

#include <algorithm>
#include <sstream>
#include <unistd.h>

namespace streamld::app {

namespace {

const net::listen_address* first_port(const greeting_facts& facts) {
    const auto port = std::ranges::find_if_not(facts.addresses, &net::listen_address::is_unix);
    return port == facts.addresses.end() ? nullptr : &*port;
}

/// Says what the host of a container needs in order to use the printed URLs.
std::string container_note(const greeting_facts& facts) {
    const net::listen_address* const first = first_port(facts);
    if (!facts.is_in_container || first == nullptr) return {};
    const std::string port = std::to_string(first->endpoint.port());
    if (std::ranges::all_of(facts.addresses, &net::listen_address::is_local))
        return "This gateway runs in a container, and a published port does not reach its loopback "
               "address.\n"
               "To connect from the host, start the container with --publish 127.0.0.1:" +
               port + ':' + port + " and the command\n  serve --listen 0.0.0.0:" + port +
               (facts.asks_for_tokens ? "\nfollowed by your other options.\n\n"
                                      : " --insecure-open\nFor other machines, use --tokens "
                                        "instead of --insecure-open.\n\n");
    if (!facts.public_url.empty()) return {};
    return "These URLs have the container's port. If you have published it as another, set "
           "--public-url.\n\n";
}

} // namespace

bool is_in_container() noexcept {
    return ::access("/.dockerenv", F_OK) == 0 || ::access("/run/.containerenv", F_OK) == 0;
}

std::string url_of(const net::listen_address& at, bool is_secure) {
    if (at.is_unix()) return to_string(at);
    return (is_secure ? "https://" : "http://") + to_string(seen_from_here(at));
}

std::string base_url(const greeting_facts& facts) {
    if (!facts.public_url.empty()) return facts.public_url;
    const net::listen_address* const port = first_port(facts);
    return port == nullptr ? "http://localhost" : url_of(*port, facts.is_secure);
}

std::string greeting(const greeting_facts& facts) {
    const std::string token = facts.asks_for_tokens ? "-H 'Authorization: Bearer TOKEN' " : "";
    const std::string url = base_url(facts);
    const bool needs_socket = facts.public_url.empty() && first_port(facts) == nullptr;
    const std::string curl =
        needs_socket ? "curl --unix-socket " + facts.addresses.front().path + ' ' : "curl ";
    std::ostringstream out;
    for (const net::listen_address& each : facts.addresses)
        out << "listening on " << url_of(each, facts.is_secure) << "\n";
    out << "\n" << container_note(facts);
    if (!needs_socket) out << "dashboard: " << url << "/\n";
    if (facts.is_replica) {
        out << "This gateway is a read replica. Subscribe here, and publish to the primary.\n\n";
        return out.str();
    }
    if (facts.is_mirror) {
        out << "This gateway is a mirror. Subscribe here, and publish to the upstream.\n\n";
        return out.str();
    }
    out << "publish:   " << curl << token << "--json '{\"hello\":\"world\"}' " << url
        << "/streams/demo/events\n"
        << "subscribe: " << curl << token << "-N -H 'Accept: text/event-stream' '" << url
        << "/streams/demo/events?after=0'\n";
    if (!needs_socket)
        out << "WebSocket: npx --yes wscat " << token << "-c 'ws" << url.substr(4)
            << "/replication?stream=demo&after=0&ref=demo'\n";
    out << "\n";
    return out.str();
}

} // namespace streamld::app
