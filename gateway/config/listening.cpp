// Where clients find the gateway.

#include "api/routes.hpp"
#include "auth/origin.hpp"
#include "base/ascii.hpp"
#include "base/split.hpp"
#include "config/table.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <cstdio>
#include <grp.h>
#include <system_error>
#include <utility>

namespace streamld::app {

namespace {

std::string read_address(const std::string& text, std::vector<net::listen_address>& to) {
    const auto at = net::parse_listen_address(text);
    if (!at) return "must be IP:PORT, such as 127.0.0.1:8080 or [::1]:8080, or unix:PATH";
    to.push_back(*at);
    return {};
}

/// Three digits, as chmod takes them.
std::string read_mode(const std::string& text, mode_t& to) {
    const auto mode = parse_integer<mode_t>(text, 8).value_or(0);
    if (mode == 0 || mode > 0777) return "must be an octal mode such as 0660";
    to = mode;
    return {};
}

std::string print_mode(mode_t mode) {
    char text[8];
    std::snprintf(text, sizeof text, "%04o", static_cast<unsigned>(mode));
    return text;
}

std::string read_group(const std::string& text, std::optional<gid_t>& to) {
    if (text.empty()) return {};
    if (const auto number = parse_integer<gid_t>(text)) {
        to = number;
        return {};
    }
    const group* const found = ::getgrnam(text.c_str());
    if (found == nullptr) return "specifies the group '" + text + "', which does not exist";
    to = found->gr_gid;
    return {};
}

std::string print_group(const std::optional<gid_t>& number) {
    if (!number) return {};
    const group* const found = ::getgrgid(*number);
    return found == nullptr ? std::to_string(*number) : found->gr_name;
}

/// Of a URL that has a scheme.
bool has_host(std::string_view url) {
    const std::string_view authority = split_url(url).value().authority;
    return !authority.empty() && authority.find_first_of(":?#") != 0;
}

std::string read_public_url(const std::string& text, std::string& to) {
    const auto url = auth::to_ascii_url(text);
    if (!url) return "has an invalid host name";
    using boost::algorithm::istarts_with;
    if (!url->empty() && !istarts_with(*url, "http://") && !istarts_with(*url, "https://"))
        return "must start with http:// or https://";
    if (!url->empty() && !has_host(*url))
        return "must include a host, as in https://events.example";
    to = *url;
    while (to.ends_with('/'))
        to.pop_back();
    return {};
}

std::string read_durable_path(const std::string& text, std::string& to) {
    std::string_view path = text;
    if (path.ends_with('/')) path.remove_suffix(1);
    if (!text.empty()) {
        const bool is_plain = is_alphanumeric_or("/-_", path);
        if (!is_plain || !path.starts_with('/') || text.find("//") != std::string::npos)
            return "must be a path such as /ds or /v1/stream";
        if (api::is_first_segment(path.substr(1, path.find('/', 1) - 1)))
            return "must be a path that the gateway does not already use, such as /ds";
    }
    to = path;
    return {};
}

std::string read_proxy(const std::string& text, net::trusted_proxies& to) {
    if (to.add(text)) return {};
    return "must be an IP address such as 10.0.0.1, a network such as 10.0.0.0/8, or unix";
}

setting tls_file(setting row) {
    row.is_door_on = [](const config& of) { return of.tls.are_given(); };
    return reloadable(std::move(row));
}

} // namespace

setting_group listening_settings() {
    return {
        "listening",
        {
            list_setting(
                {"listen", "ADDRESS"},
                "Address to listen on: IP:PORT, such as 0.0.0.0:8080 or [::1]:8080, or unix:PATH "
                "for a Unix socket. Port 0 selects a free port. An IP address other than loopback "
                "requires either --insecure-open or authentication: --tokens, --jwt-keys, "
                "--oidc-issuer, --user-header or --anonymous-grant.",
                [](auto& all) -> auto& { return all.listen; },
                &read_address,
                [](const net::listen_address& at) { return to_string(at); }
            ),
            one_value(
                {"socket-mode", "MODE"},
                "File permissions of Unix sockets, in octal. A client needs write permission to "
                "connect.",
                [](auto& all) -> auto& { return all.socket_rights.mode; },
                &read_mode,
                &print_mode
            ),
            one_value(
                {"socket-group", "GROUP"},
                "Name or number of the group that owns Unix sockets. If not set, the sockets get "
                "the gateway's group.",
                [](auto& all) -> auto& { return all.socket_rights.group; },
                &read_group,
                &print_group
            ),
            tls_file(file_setting(
                "tls-certificate",
                "PEM file with the full certificate chain. Enables TLS on all TCP ports; Unix "
                "sockets stay unencrypted. A reload reads the file again, but turning TLS on or "
                "off requires a restart.",
                [](auto& all) -> auto& { return all.tls.certificate; }
            )),
            tls_file(file_setting(
                "tls-key",
                "PEM file with the private key of the certificate. If not set, the key is read "
                "from the certificate file.",
                [](auto& all) -> auto& { return all.tls.key; }
            )),
            reloadable(on_off_setting(
                "http2",
                "Whether new connections can use HTTP/2. Clients select it by ALPN over TLS, and "
                "by prior knowledge on plain ports and Unix sockets. See docs/reference/http2.md.",
                [](auto& all) -> auto& { return all.connections.allows_http2; }
            )),
            text_setting(
                {"public-url", "URL"},
                "URL at which clients reach the gateway, including any path prefix, such as "
                "https://example.com/events. Set it when the gateway runs behind a reverse proxy. "
                "The gateway uses this URL in links. It also accepts requests that are addressed "
                "to this host, and requests from web pages at this origin. A host other than "
                "localhost requires authentication or --insecure-open.",
                [](auto& all) -> auto& { return all.api.public_url; },
                &read_public_url
            ),
            text_setting(
                {"durable-streams", "PATH"},
                "Serve the Durable Streams protocol under this URL path, such as /ds. If not set, "
                "the protocol is disabled. See docs/reference/durable-streams.md.",
                [](auto& all) -> auto& { return all.api.durable_path; },
                &read_durable_path
            ),
            reloadable(list_setting(
                {"trusted-proxy", "ADDRESS"},
                "Trust the Forwarded and X-Forwarded-* headers from this proxy, so that logs and "
                "per-address limits use the client's address. Specify an IP address, a network "
                "such as 10.0.0.0/8, or `unix` for all connections over Unix sockets. "
                "Requires authentication or --insecure-open.",
                [](auto& all) -> auto& { return all.api.trusted_proxies; },
                &read_proxy,
                [](const std::string& proxy) { return proxy; }
            )),
        }};
}

} // namespace streamld::app
