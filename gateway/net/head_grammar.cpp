#include "net/head_grammar.hpp"

#include "base/ascii.hpp"
#include "base/char_set.hpp"
#include "store/common/byte_search.hpp"

#include <cstddef>
#include <cstring>
#include <string>

namespace streamld::net {

namespace {

// A browser sends about 15 headers.
constexpr std::size_t headers_expected = 16;

constexpr char_set token_bytes([](char c) { return is_token({&c, 1}); });
constexpr auto ends_target = [](auto c) { return ((c >= 0) & (c <= ' ')) | (c == 0x7f); };
constexpr auto ends_field_value = [](auto c) {
    return ((c >= 0) & (c < ' ') & (c != '\t')) | (c == 0x7f);
};

std::string_view take_token(std::string_view& rest) noexcept {
    const std::string_view taken(rest.data(), token_bytes.count_leading(rest));
    rest.remove_prefix(taken.size());
    return taken;
}

/// `rest` must be a suffix of `whole`.
std::string_view take_before(std::string_view whole, std::string_view& rest, auto is_end) noexcept {
    const char* const end = store::find_byte(whole, rest.data(), is_end);
    const std::string_view taken(rest.data(), end);
    rest.remove_prefix(taken.size());
    return taken;
}

bool skip_literal(std::string_view& rest, std::string_view literal) noexcept {
    if (rest.size() < literal.size() ||
        std::memcmp(rest.data(), literal.data(), literal.size()) != 0)
        return false;
    rest.remove_prefix(literal.size());
    return true;
}

std::optional<refusal> split_request_line(std::string_view& rest, request& out) {
    const std::string_view head = rest;
    const auto method = take_token(rest);
    if (method.empty() || !skip_literal(rest, " ")) return malformed_head("bad method");
    out.method = method;
    out.target = take_before(head, rest, ends_target);
    if (out.target.empty() || !skip_literal(rest, " "))
        return refusal{400, "Percent-encode the request target."};
    if (skip_literal(rest, "HTTP/1.1\r\n"))
        out.version = 11;
    else if (skip_literal(rest, "HTTP/1.0\r\n"))
        out.version = 10;
    else if (rest.size() < std::strlen("HTTP/1.1"))
        return malformed_head("need more");
    else
        return refusal{400, "Only HTTP/1.1 and HTTP/1.0 are supported."};
    return std::nullopt;
}

std::optional<refusal> split_fields(std::string_view fields, request& out) {
    std::string_view rest = fields;
    out.headers.reserve(headers_expected);
    while (!skip_literal(rest, "\r\n")) {
        const auto name = take_token(rest);
        if (name.empty() && rest.starts_with('\r')) return malformed_head("bad line ending");
        if (name.empty() || !skip_literal(rest, ":")) return malformed_head("bad field");
        const auto value = take_before(fields, rest, ends_field_value);
        if (!skip_literal(rest, "\r\n"))
            return malformed_head(rest.starts_with('\r') ? "bad line ending" : "bad value");
        out.headers.push_back({name, trimmed(value)});
    }
    return std::nullopt;
}

/// Finds the two mistakes that deserve better advice than the grammar gives.
[[gnu::cold, gnu::noinline]] std::optional<refusal> line_fault(std::string_view head) {
    for (std::size_t at = 0; (at = head.find('\n', at)) != std::string_view::npos; ++at) {
        if (at == 0 || head[at - 1] != '\r') return refusal{400, "End each line with CR LF."};
        if (at + 1 < head.size() && is_space_or_tab(head[at + 1]))
            return refusal{400, "Write each header on one line; folding is not allowed."};
    }
    return std::nullopt;
}

} // namespace

[[gnu::cold, gnu::noinline]] refusal malformed_head(std::string_view reason) {
    return {400, "The request line or a header is malformed: " + std::string(reason) + "."};
}

std::optional<refusal> split_head(std::string_view head, request& out) {
    std::string_view rest = head;
    if (const auto fault = split_request_line(rest, out)) return line_fault(head).value_or(*fault);
    if (const auto fault = split_fields(rest, out)) return line_fault(head).value_or(*fault);
    return std::nullopt;
}

} // namespace streamld::net
