#include "net/head_parser.hpp"

#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "net/detail/beast.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/version.hpp>

#include <algorithm>
#include <arpa/inet.h>
#include <cstring>
#include <limits>
#include <utility>

namespace streamld::net {

namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

// A browser sends some 15.
constexpr std::size_t headers_expected = 16;

refusal invalid(int status, std::string detail) {
    return refusal{status, std::move(detail)};
}

std::string_view view_of(boost::beast::string_view text) {
    return {text.data(), text.size()};
}

/// The headers that say how the request itself is to be read. Beast knows them by their name, so no
/// search is needed.
struct framing_headers {
    struct header {
        std::string_view value; // The first one's.
        unsigned count = 0;

        void add(std::string_view next) noexcept {
            if (count++ == 0) value = next;
        }
    };

    header content_length, transfer_encoding, host, expect, connection;

    void add(http::field name, std::string_view value) noexcept {
        switch (name) {
        case http::field::content_length:
            return content_length.add(value);
        case http::field::transfer_encoding:
            return transfer_encoding.add(value);
        case http::field::host:
            return host.add(value);
        case http::field::expect:
            return expect.add(value);
        case http::field::connection:
            return connection.add(value);
        default:
            return;
        }
    }
};

// Hands on views into the parsed bytes; Beast's own message would copy each field.
class field_collector final : public http::basic_parser<true> {
public:
    framing_headers framing;

    explicit field_collector(request& out) : out_(out) {
        out_.headers.reserve(headers_expected);
        header_limit(std::numeric_limits<std::uint32_t>::max());
        body_limit(boost::none);
    }

private:
    using text = boost::beast::string_view;

    void on_request_impl(http::verb, text method, text target, int version, error_code&) override {
        out_.method = view_of(method);
        out_.target = view_of(target);
        out_.version = version;
    }

    void on_field_impl(http::field known, text name, text value, error_code&) override {
        framing.add(known, view_of(value));
        out_.headers.push_back(header_field{view_of(name), view_of(value)});
    }

#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(http::field, text, text, error_code&) override {}
#endif

    void on_response_impl(int, text, int, error_code&) override {}

    void on_header_impl(error_code&) override {}

    void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}

    std::size_t on_body_impl(text, error_code&) override {
        return 0;
    }

    void on_chunk_header_impl(std::uint64_t, text, error_code&) override {}

    std::size_t on_chunk_body_impl(std::uint64_t, text, error_code&) override {
        return 0;
    }

    void on_finish_impl(error_code&) override {}

    request& out_;
};

std::optional<refusal> line_fault(std::string_view head) {
    for (std::size_t at = 0; (at = head.find('\n', at)) != std::string_view::npos; ++at) {
        if (at == 0 || head[at - 1] != '\r') return invalid(400, "End each line with CR LF.");
        const bool is_folded =
            at + 1 < head.size() && (head[at + 1] == ' ' || head[at + 1] == '\t');
        if (is_folded)
            return invalid(400, "Write each header on one line; folding is not allowed.");
    }
    return std::nullopt;
}

std::optional<refusal> grammar_fault(const std::string& head, field_collector& parser) {
    error_code ec;
    parser.put(boost::asio::buffer(head), ec);
    if (ec == http::error::bad_version) {
        return invalid(400, "Only HTTP/1.1 and HTTP/1.0 are supported.");
    }
    if (ec == http::error::bad_transfer_encoding || ec == http::error::bad_content_length ||
        ec == http::error::multiple_content_length) {
        return invalid(
            400, "Send either one Content-Length header or Transfer-Encoding: chunked, not both."
        );
    }
    if (ec == http::error::bad_target) {
        return invalid(400, "Percent-encode the request target.");
    }
    if (ec || !parser.is_header_done()) {
        return invalid(400, "The request line or a header is malformed: " + ec.message() + ".");
    }
    return std::nullopt;
}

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
    if (lengths > 1 || codings > 1 || (lengths > 0 && codings > 0)) {
        return invalid(
            400, "Send either one Content-Length header or Transfer-Encoding: chunked, not both."
        );
    }
    if (codings > 0) {
        if (out.version < 11) return invalid(400, "HTTP/1.0 does not support Transfer-Encoding.");
        if (auto fault = coding_fault(given.transfer_encoding.value)) return fault;
        out.has_body = true;
    }
    if (lengths > 0) {
        const auto length = parse_integer<std::uint64_t>(given.content_length.value);
        if (!length) return invalid(400, "Content-Length must be a single decimal number.");
        out.content_length = *length;
        out.has_body = *length > 0;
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
bool is_authority(std::string_view text) {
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
    if (host.value.find_first_of(" \t,/@?#\\\"") != std::string_view::npos) {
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
    for (auto at = bytes.find('\n', from); at != std::string::npos; at = bytes.find('\n', at + 1)) {
        if (bytes.compare(at + 1, 1, "\n") == 0) return at + 2;
        if (bytes.compare(at + 1, 2, "\r\n") == 0) return at + 3;
    }
    return std::string::npos;
}

std::optional<refusal> parse_head(std::string& head, std::size_t target_bytes_max, request& out) {
    if (auto fault = line_fault(head)) return fault;
    field_collector parser{out};
    if (auto fault = grammar_fault(head, parser)) return fault;
    const framing_headers& given = parser.framing;
    if (out.target.size() > target_bytes_max) {
        return invalid(414, "The URL is too long. Shorten the path or query.");
    }
    if (auto fault = length_fault(given, out)) return fault;
    if (auto fault = host_fault(given.host, out.version)) return fault;
    if (auto fault = target_fault(head, out)) return fault;
    read_connection_options(given.connection, out);
    return expectation_fault(given.expect, out);
}

} // namespace streamld::net
