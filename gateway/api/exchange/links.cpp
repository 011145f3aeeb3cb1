// exchange's links: where clients reach this server, seen from their side of any proxies.

#include "api/exchange/exchange.hpp"
#include "base/split.hpp"
#include "net/forwarding.hpp"

namespace streamld::api {

namespace {

/// Handlers write links as `/streams/a`, wherever the server is.
void lead_links_to(const std::string& base, std::string& headers) {
    for (const std::string_view begin : {"Link: </", "Location: /"}) {
        const std::size_t slash = begin.size() - 1;
        for (std::size_t at = headers.find(begin); at != std::string::npos;
             at = headers.find(begin, at + slash + base.size()))
            if (at == 0 || headers[at - 1] == '\n') headers.insert(at + slash, base);
    }
}

/// Whatever the handler says about caches, those that several people share keep nothing.
void keep_from_shared_caches(std::string& headers) {
    constexpr std::string_view name = "Cache-Control: ";
    constexpr std::string_view shared = "public";
    const std::size_t at = headers.find(name);
    if (at == std::string::npos) {
        headers.append(name).append("private\r\n");
        return;
    }
    const std::size_t value = at + name.size();
    if (headers.compare(value, shared.size(), shared) == 0)
        headers.replace(value, shared.size(), "private");
    else if (headers.compare(value, 8, "no-store") != 0)
        headers.insert(value, "private, ");
}

} // namespace

net::peer exchange::client() const {
    const auto& trusted = shard.settings.trusted_proxies;
    return trusted.contains(from) ? net::read_forwarding(request(), from, trusted).client : from;
}

std::string exchange::host_url() const {
    if (!shard.settings.public_url.empty()) return shard.settings.public_url;
    const auto said = net::read_forwarding(request(), from, shard.settings.trusted_proxies);
    const auto host = header("Host").value_or(std::string_view{});
    std::string url = http->is_secure() ? "https" : "http";
    if (!said.scheme.empty()) url = said.scheme;
    url += "://";
    if (!said.host.empty())
        url += said.host;
    else
        url += host.empty() ? std::string_view{local_address} : host;
    return url + said.prefix;
}

void exchange::add_common_headers(net::response& head) const {
    for (const auto& [name, value] : common_headers)
        head.set(name, value);
    if (is_for_one_caller) keep_from_shared_caches(head.headers);
    const auto& limits = shard.settings;
    // Without either, the server is at the root of its host, where the links lead already.
    if (!has_url_path(limits.public_url) &&
        !(limits.public_url.empty() && limits.trusted_proxies.contains(from)))
        return;
    const std::string base = host_url();
    if (has_url_path(base)) lead_links_to(base, head.headers);
}

} // namespace streamld::api
