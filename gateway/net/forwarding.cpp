#include "net/forwarding.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace streamld::net {

namespace {

/// What one proxy has said of the side it was asked from.
struct hop {
    std::string_view client;
    std::string_view scheme;
    std::string_view host;
};

std::string_view without_quotes(std::string_view value) {
    const bool is_quoted = value.size() >= 2 && value.front() == '"' && value.back() == '"';
    return is_quoted ? value.substr(1, value.size() - 2) : value;
}

/// The members of all headers of that name. Each proxy adds its own behind those that are there.
std::vector<std::string_view> list_members(const request& head, std::string_view name) {
    std::vector<std::string_view> members;
    for (const header_field& field : head.headers) {
        if (!equals_ignoring_case(field.name, name)) continue;
        for (std::string_view rest = field.value; !rest.empty();)
            members.push_back(take_until(rest, ','));
    }
    return members;
}

/// `for=192.0.2.43;proto=https;host="events.example"`
hop parse_forwarded(std::string_view member) {
    hop said;
    while (!member.empty()) {
        std::string_view value = take_until(member, ';');
        const std::string_view name = take_until(value, '=');
        value = without_quotes(value);
        if (equals_ignoring_case(name, "for")) said.client = value;
        if (equals_ignoring_case(name, "proto")) said.scheme = value;
        if (equals_ignoring_case(name, "host")) said.host = value;
    }
    return said;
}

/// An address, perhaps with a port. Empty for `unknown` and for names that hide one.
std::optional<peer> parse_client(std::string_view text) {
    if (text.starts_with('['))
        text = text.substr(1, text.find(']') - 1);
    else if (std::count(text.begin(), text.end(), ':') == 1)
        text = text.substr(0, text.find(':'));
    boost::system::error_code fault;
    const auto address = boost::asio::ip::make_address(text, fault);
    if (fault) return std::nullopt;
    return peer_at(address);
}

/// The member that the outermost of so many proxies has added; the first, if not each adds one.
std::string_view member_of(const std::vector<std::string_view>& members, std::size_t proxies) {
    if (members.empty()) return {};
    return members[members.size() - std::min(proxies, members.size())];
}

std::string checked_scheme(std::string_view text) {
    const std::string scheme = lower_case(text);
    return scheme == "http" || scheme == "https" ? scheme : std::string{};
}

/// It gets into links, so it has only what a host and a port are made of.
std::string checked_host(std::string_view text) {
    return is_alphanumeric_or("-._~:[]", text) ? std::string{text} : std::string{};
}

std::string checked_prefix(std::string_view text) {
    while (text.ends_with('/'))
        text.remove_suffix(1);
    const bool is_sound = is_alphanumeric_or("/-._~%", text);
    // What begins with two slashes names another host.
    return is_sound && text.starts_with('/') && !text.starts_with("//") ? std::string{text}
                                                                        : std::string{};
}

/// nginx calls the client of a Unix socket `unix:`. A hidden address counts as remote.
bool is_remote_client(std::string_view text) {
    if (text.empty() || text == "unix:") return false;
    const auto client = parse_client(text);
    return !client || !client->address.is_loopback();
}

} // namespace

bool has_remote_client(const request& head) {
    if (head.version == 10 && head.lists("Connection", "close")) return true;
    for (const header_field& field : head.headers) {
        const bool is_standard = equals_ignoring_case(field.name, "Forwarded");
        if (!is_standard && !equals_ignoring_case(field.name, "X-Forwarded-For") &&
            !equals_ignoring_case(field.name, "X-Real-IP"))
            continue;
        for (std::string_view rest = field.value; !rest.empty();) {
            const std::string_view member = take_until(rest, ',');
            if (is_remote_client(is_standard ? parse_forwarded(member).client : member))
                return true;
        }
    }
    return false;
}

forwarding read_forwarding(const request& head, const peer& from, const trusted_proxies& trusted) {
    forwarding found{.client = from};
    if (!trusted.contains(from)) return found;
    std::vector<hop> hops;
    for (const std::string_view client : list_members(head, "X-Forwarded-For"))
        hops.push_back(hop{.client = client});
    if (hops.empty())
        for (const std::string_view member : list_members(head, "Forwarded"))
            hops.push_back(parse_forwarded(member));

    std::size_t proxies = 0; // That have spoken, and are trusted.
    while (proxies < hops.size() && trusted.contains(found.client)) {
        ++proxies;
        const auto client = parse_client(hops[hops.size() - proxies].client);
        if (!client) break;
        found.client = *client;
    }
    const hop outermost = proxies > 0 ? hops[hops.size() - proxies] : hop{};
    const auto said = [&](std::string_view name, std::string_view otherwise) {
        const auto member = member_of(list_members(head, name), std::max<std::size_t>(proxies, 1));
        return member.empty() ? otherwise : member;
    };
    found.scheme = checked_scheme(said("X-Forwarded-Proto", outermost.scheme));
    found.host = checked_host(said("X-Forwarded-Host", outermost.host));
    found.prefix = checked_prefix(said("X-Forwarded-Prefix", {}));
    return found;
}

} // namespace streamld::net
