#include "net/peer.hpp"

#include "base/ascii.hpp"

#include <boost/asio/ip/address_v4.hpp>
#include <boost/asio/ip/address_v6.hpp>

#include <algorithm>
#include <sys/socket.h>
#include <system_error>

namespace streamld::net {

namespace asio = boost::asio;

namespace {

constexpr std::string_view unix_name = "unix";

std::array<std::uint8_t, 16> as_v6_bytes(const asio::ip::address& address) {
    if (address.is_v6()) return address.to_v6().to_bytes();
    return asio::ip::make_address_v6(asio::ip::v4_mapped, address.to_v4()).to_bytes();
}

bool begin_alike(
    const std::array<std::uint8_t, 16>& one,
    const std::array<std::uint8_t, 16>& other,
    unsigned bits
) {
    const unsigned whole = bits / 8;
    if (!std::equal(one.begin(), one.begin() + whole, other.begin())) return false;
    if (bits % 8 == 0) return true;
    return (one[whole] ^ other[whole]) >> (8 - bits % 8) == 0;
}

} // namespace

peer peer_at(const asio::ip::address& address) {
    // A listener on [::] sees IPv4 clients as ::ffff:192.0.2.7.
    if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return peer{address};
    return peer{asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6())};
}

peer peer_of(const asio::ip::tcp::socket& connected) {
    boost::system::error_code ec;
    const auto remote = connected.remote_endpoint(ec);
    if (ec) return {};
    if (remote.data()->sa_family == AF_UNIX) return peer{{}, true};
    return peer_at(remote.address());
}

std::string to_string(const peer& one) {
    return one.is_unix ? std::string{unix_name} : one.address.to_string();
}

bool trusted_proxies::add(std::string_view text) {
    if (text == unix_name) {
        has_unix_ = true;
        texts_.emplace_back(text);
        return true;
    }
    const auto slash = text.find('/');
    boost::system::error_code fault;
    const auto address = asio::ip::make_address(text.substr(0, slash), fault);
    if (fault) return false;
    const unsigned bits_max = address.is_v4() ? 32 : 128;
    const auto bits = slash == std::string_view::npos
                          ? bits_max
                          : parse_integer<unsigned>(text.substr(slash + 1));
    if (!bits || *bits > bits_max) return false;
    texts_.emplace_back(text);
    networks_.push_back({as_v6_bytes(address), 128 - bits_max + *bits});
    return true;
}

bool trusted_proxies::contains(const peer& one) const {
    if (one.is_unix) return has_unix_;
    if (networks_.empty()) return false;
    const auto address = as_v6_bytes(one.address);
    return std::any_of(networks_.begin(), networks_.end(), [&](const network& each) {
        return begin_alike(each.address, address, each.bits);
    });
}

} // namespace streamld::net
