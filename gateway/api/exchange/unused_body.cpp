#include "api/exchange/unused_body.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/text_file.hpp"

#include <string>

namespace streamld::api {

namespace {

constexpr std::size_t empty_body_bytes_max = 4096;

bool has_no_content(std::string_view body) {
    constexpr std::string_view spaces = " \t\r\n";
    body = trimmed(without_byte_order_mark(body), spaces);
    if (body.starts_with('{')) return trimmed(body.substr(1), spaces) == "}";
    return body.empty() || body == "null";
}

} // namespace

boost::asio::awaitable<void> require_empty_body(exchange& request, std::string_view advice) {
    try {
        co_await read_body(request, empty_body_bytes_max);
        if (has_no_content(request.http->body())) co_return;
    } catch (const problem& failure) {
        // A 413 would suggest that a smaller body is accepted.
        if (failure.which() != kind::payload_too_large) throw;
    }
    throw problem(
        kind::invalid_payload, "this request does not accept a body; " + std::string(advice)
    );
}

} // namespace streamld::api
