#include "net/listen_address.hpp"

#include "base/ascii.hpp"

#include <boost/asio/ip/address.hpp>

#include <cstdint>
#include <system_error>

namespace streamld::net {

namespace {

constexpr std::string_view unix_scheme = "unix:";

} // namespace

std::optional<listen_address> parse_listen_address(std::string_view text) {
    listen_address at;
    if (text.starts_with(unix_scheme)) {
        at.path = text.substr(unix_scheme.size());
        while (at.path.starts_with("//"))
            at.path.erase(0, 1);
        if (at.path.empty() || at.path.ends_with('/')) return std::nullopt;
        return at;
    }
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view host = text.substr(0, colon);
    if (host == "localhost") host = "127.0.0.1";
    if (host.size() > 2 && host.front() == '[' && host.back() == ']')
        host = host.substr(1, host.size() - 2);
    boost::system::error_code fault;
    const auto address = boost::asio::ip::make_address(host, fault);
    const auto port = parse_integer<std::uint16_t>(text.substr(colon + 1));
    if (fault || !port) return std::nullopt;
    at.endpoint = boost::asio::ip::tcp::endpoint{address, *port};
    return at;
}

std::string to_string(const listen_address& at) {
    if (at.is_unix()) return std::string{unix_scheme} + at.path;
    const std::string host = at.endpoint.address().to_string();
    const std::string port = std::to_string(at.endpoint.port());
    return (at.endpoint.address().is_v6() ? '[' + host + ']' : host) + ':' + port;
}

listen_address seen_from_here(listen_address at) {
    namespace ip = boost::asio::ip;
    const ip::address address = at.endpoint.address();
    if (address == ip::address{ip::address_v4::any()})
        at.endpoint.address(ip::address_v4::loopback());
    if (address == ip::address{ip::address_v6::any()})
        at.endpoint.address(ip::address_v6::loopback());
    return at;
}

} // namespace streamld::net
