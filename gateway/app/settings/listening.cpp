// Where clients find the gateway.

#include "api/routes.hpp"
#include "app/settings/table.hpp"
#include "auth/origin.hpp"
#include "base/ascii.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <grp.h>
#include <system_error>
#include <utility>

namespace streamld::app {

namespace {

std::string read_address(const std::string& text, std::vector<net::listen_address>& to) {
    const auto at = net::parse_listen_address(text);
    if (!at) return "is ADDRESS:PORT, e.g. 127.0.0.1:8080 or [::1]:8080, or unix:PATH";
    to.push_back(*at);
    return {};
}

/// Three digits, as chmod takes them.
std::string read_mode(const std::string& text, mode_t& to) {
    mode_t mode = 0;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, mode, 8);
    if (read.ptr != end || read.ec != std::errc{} || mode == 0 || mode > 0777)
        return "is an octal mode such as 0660";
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
    gid_t number = 0;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    if (read.ptr == end && read.ec == std::errc{}) {
        to = number;
        return {};
    }
    const group* const found = ::getgrnam(text.c_str());
    if (found == nullptr) return "names a group that this machine does not have";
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
    const std::string_view rest = url.substr(url.find("//") + 2);
    return !rest.empty() && rest.find_first_of("/:?#") != 0;
}

std::string read_public_url(const std::string& text, std::string& to) {
    const auto url = auth::to_ascii_url(text);
    if (!url) return "has a host's name that browsers do not know";
    using boost::algorithm::istarts_with;
    if (!url->empty() && !istarts_with(*url, "http://") && !istarts_with(*url, "https://"))
        return "begins with http:// or https://";
    if (!url->empty() && !has_host(*url)) return "needs a host, as in https://events.example";
    to = *url;
    while (to.ends_with('/'))
        to.pop_back();
    return {};
}

std::string read_durable_path(const std::string& text, std::string& to) {
    std::string_view path = text;
    if (path.ends_with('/')) path.remove_suffix(1);
    if (!text.empty()) {
        const bool is_plain = std::ranges::all_of(path, [](char c) {
            return is_letter_or_digit(c) || c == '/' || c == '-' || c == '_';
        });
        if (!is_plain || !path.starts_with('/') || text.find("//") != std::string::npos)
            return "is a path such as /ds or /v1/stream";
        if (api::is_first_segment(path.substr(1, path.find('/', 1) - 1)))
            return "is a path that the gateway uses itself; take another, such as /ds";
    }
    to = path;
    return {};
}

std::string read_proxy(const std::string& text, net::trusted_proxies& to) {
    if (to.add(text)) return {};
    return "is an address such as 10.0.0.1, a network such as 10.0.0.0/8, or unix";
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
                "listen",
                "address and port (0: a free one), or unix:PATH; repeatable",
                [](auto& all) -> auto& { return all.listen; },
                &read_address,
                [](const net::listen_address& at) { return to_string(at); }
            ),
            one_value(
                "socket-mode",
                "who may connect to a unix:PATH",
                [](auto& all) -> auto& { return all.socket_rights.mode; },
                &read_mode,
                &print_mode
            ),
            one_value(
                "socket-group",
                "group of a unix:PATH (default: the gateway's own)",
                [](auto& all) -> auto& { return all.socket_rights.group; },
                &read_group,
                &print_group
            ),
            tls_file(file_setting(
                "tls-certificate",
                "PEM file with the chain: speak TLS on all ports; SIGHUP reloads it",
                [](auto& all) -> auto& { return all.tls.certificate; }
            )),
            tls_file(file_setting(
                "tls-key",
                "PEM file of its key (default: in the certificate's file)",
                [](auto& all) -> auto& { return all.tls.key; }
            )),
            text_setting(
                "public-url",
                "URL that clients use, such as https://events.example",
                [](auto& all) -> auto& { return all.api.public_url; },
                &read_public_url
            ),
            text_setting(
                "durable-streams",
                "path below which Durable Streams is spoken, such as /ds (default: none)",
                [](auto& all) -> auto& { return all.api.durable_path; },
                &read_durable_path
            ),
            reloadable(list_setting(
                "trusted-proxy",
                "address, network or `unix` whose X-Forwarded-* is believed; repeatable",
                [](auto& all) -> auto& { return all.api.trusted_proxies; },
                &read_proxy,
                [](const std::string& proxy) { return proxy; }
            )),
        }};
}

} // namespace streamld::app
