#include "net/head_parser.hpp"

#include "base/ascii.hpp"
#include "base/char_set.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "net/request_parser.hpp"
#include "store/common/byte_search.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cstring>
#include <utility>

namespace streamld::net {

namespace {

[[gnu::cold, gnu::noinline]] refusal invalid(int status, const char* detail) {
    return refusal{status, detail};
}

/// The headers that determine how the request itself is read.
struct framing_headers {
    struct header {
        std::string_view value; // The first one's.
        unsigned count = 0;

        void add(std::string_view next) noexcept {
            if (count++ == 0) value = next;
        }
    };

    header content_length, transfer_encoding, host, expect, connection;

    explicit framing_headers(const request& head) {
        for (const auto& [name, value] : head.headers) {
            if (equals_ignoring_case(name, "Host")) {
                host.add(value);
            } else if (equals_ignoring_case(name, "Content-Length")) {
                content_length.add(value);
            } else if (equals_ignoring_case(name, "Transfer-Encoding")) {
                transfer_encoding.add(value);
            } else if (equals_ignoring_case(name, "Expect")) {
                expect.add(value);
            } else if (equals_ignoring_case(name, "Connection")) {
                connection.add(value);
            }
        }
    }
};

// Unless chunked is the last, the body has no end (RFC 9112, 6.3); other codings are unknown (6.1).
std::optional<refusal> coding_fault(std::string_view codings) {
    if (equals_ignoring_case(codings, "chunked")) return std::nullopt;
    const auto last = trimmed(codings.substr(codings.rfind(',') + 1));
    const int status = equals_ignoring_case(last, "chunked") ? 501 : 400;
    return invalid(
        status,
        "This Transfer-Encoding is not supported. Use Content-Length, or chunked with no other "
        "coding."
    );
}

std::optional<refusal> length_fault(const framing_headers& given, request& out) {
    const auto lengths = given.content_length.count;
    const auto codings = given.transfer_encoding.count;
    // Beast accepts a repeated length, and a length after an unknown coding.
    if (lengths + codings > 1 || given.content_length.value.find(',') != std::string_view::npos)
        return ambiguous_length();
    out.has_body = out.content_length.value_or(0) > 0;
    if (codings > 0) {
        if (out.version < 11) return invalid(400, "HTTP/1.0 does not support Transfer-Encoding.");
        if (auto fault = coding_fault(given.transfer_encoding.value)) return fault;
        out.has_body = true;
    }
    return std::nullopt;
}

// RFC 3986, 3.2.2, without the comma: that is what a proxy makes of two Host headers.
bool is_host_name(std::string_view name) {
    if (!is_alphanumeric_or(".-_~!$&'()*+;=%", name)) return false;
    return name.find('%') == std::string_view::npos || percent_decode(name, false);
}

// Some clients send the zone of a link-local address along.
bool is_ipv6_address(std::string_view text) {
    const std::string address{take_part(text, '%')};
    in6_addr parsed{};
    return ::inet_pton(AF_INET6, address.c_str(), &parsed) == 1 && is_host_name(text);
}

/// A host that is not empty, perhaps with a port (RFC 9110, 4.2.1 and 7.2).
[[gnu::noinline]] bool is_authority(std::string_view text) {
    const auto before_digits = text.find_last_not_of("0123456789");
    const bool has_port = before_digits != std::string_view::npos && text[before_digits] == ':';
    const auto host = has_port ? text.substr(0, before_digits) : text;
    if (host.starts_with('[') && host.ends_with(']'))
        return is_ipv6_address(host.substr(1, host.size() - 2));
    return !host.empty() && is_host_name(host);
}

std::optional<refusal> host_fault(const framing_headers::header& host, int version) {
    if (host.count > 1 || (host.count == 0 && version >= 11)) {
        return invalid(400, "Send exactly one Host header.");
    }
    // Not the whole grammar: clients also send a port alone, or an IPv6 address without brackets.
    static constexpr char_set host_bytes([](char c) {
        return std::string_view(" \t,/@?#\\\"").find(c) == std::string_view::npos;
    });
    if (!host_bytes.contains_all(host.value)) {
        return invalid(400, "The Host header must contain one host and an optional port.");
    }
    return std::nullopt;
}

// "http://host/path" becomes "/path" with that host (RFC 9112, 3.2.2). The head is ours to rewrite.
std::optional<refusal> target_fault(std::string& head, request& out) {
    if (out.target.starts_with('/') || (out.target == "*" && out.method == "OPTIONS")) return {};
    const auto url = split_url(out.target);
    if (!url || !url->is_http()) return invalid(400, "The request target must begin with a slash.");
    const auto authority_start = url->scheme.size() + 3;
    const auto authority_end =
        std::min(out.target.find_first_of("/?#", authority_start), out.target.size());
    auto* const bytes = head.data() + (out.target.data() - head.data());
    const auto authority_bytes = authority_end - authority_start;
    if (!is_authority(out.target.substr(authority_start, authority_bytes)))
        return invalid(
            400,
            "An absolute request target must contain one host and an optional port, and no user "
            "name."
        );
    // One to the left makes room for the slash that an empty path leaves out.
    std::memmove(bytes + authority_start - 1, bytes + authority_start, authority_bytes);
    const std::string_view authority{bytes + authority_start - 1, authority_bytes};
    if (authority_end == out.target.size() || out.target[authority_end] != '/') {
        bytes[authority_end - 1] = '/';
        out.target.remove_prefix(authority_end - 1);
    } else {
        out.target.remove_prefix(authority_end);
    }
    for (auto& each : out.headers) {
        if (equals_ignoring_case(each.name, "Host")) each.value = authority;
    }
    if (!out.find("Host")) out.headers.push_back(header_field{"Host", authority});
    return std::nullopt;
}

std::optional<refusal> expectation_fault(const framing_headers::header& expect, request& out) {
    if (expect.count == 0 || out.version < 11) return std::nullopt;
    for (const auto& each : out.headers) {
        if (!equals_ignoring_case(each.name, "Expect")) continue;
        for (auto rest = each.value; !rest.empty();) {
            const auto expectation = take_until(rest, ',');
            if (expectation.empty()) continue;
            if (!equals_ignoring_case(expectation, "100-continue"))
                return invalid(417, "The only supported Expect value is 100-continue.");
            out.expects_continue = true;
        }
    }
    return std::nullopt;
}

/// Beast's keep_alive() would also obey Proxy-Connection, which is not addressed to the gateway.
void read_connection_options(const framing_headers::header& connection, request& out) {
    out.keep_alive = out.version >= 11;
    if (connection.count == 0) return;
    const bool asks_close = out.lists("Connection", "close");
    const bool asks_keep_alive = out.lists("Connection", "keep-alive");
    out.keep_alive = !asks_close && (out.version >= 11 || asks_keep_alive);
    out.wants_upgrade = out.version >= 11 && out.lists("Upgrade", "websocket") &&
                        out.lists("Connection", "upgrade");
}

} // namespace

std::size_t find_head_end(const std::string& bytes, std::size_t from) noexcept {
    // An empty line begun before `from` is three bytes long at most.
    from = from > 3 ? from - 3 : 0;
    for (std::size_t at = from; at < bytes.size(); ++at) {
        const char* const found =
            store::find_byte(bytes, &bytes[at], [](auto c) { return c == '\n'; });
        at = static_cast<std::size_t>(found - bytes.data());
        if (at == bytes.size()) break;
        // The string's terminating null character keeps these reads within bounds.
        if (found[1] == '\n') return at + 2;
        if (found[1] == '\r' && found[2] == '\n') return at + 3;
    }
    return std::string::npos;
}

[[gnu::flatten, gnu::noinline]] std::optional<refusal>
parse_head(std::string& head, std::size_t target_bytes_max, request& out) {
    if (auto fault = parse_request(head, out)) return fault;
    const framing_headers given(out);
    if (out.target.size() > target_bytes_max) {
        return invalid(414, "The URL is too long. Shorten the path or query.");
    }
    if (auto fault = length_fault(given, out)) return fault;
    if (auto fault = host_fault(given.host, out.version)) return fault;
    if (auto fault = target_fault(head, out)) return fault;
    out.query = out.target;
    out.path = take_part(out.query, '?');
    read_connection_options(given.connection, out);
    return expectation_fault(given.expect, out);
}

} // namespace streamld::net
