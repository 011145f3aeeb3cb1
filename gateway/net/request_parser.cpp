#include "net/request_parser.hpp"

#include "base/ascii.hpp"

#include <boost/beast/http/basic_parser.hpp>

#include <algorithm>
#include <limits>

namespace streamld::net {

namespace {

namespace http = boost::beast::http;

class request_parser final : public http::basic_parser<true> {
public:
    explicit request_parser(request& out) : out_(out) {
        out_.headers.reserve(16); // A browser sends about 15 headers.
        // The connection limits the head, and reads the body.
        header_limit(std::numeric_limits<std::uint32_t>::max());
        skip(true);
    }

private:
    using error_code = boost::beast::error_code;
    using text = boost::beast::string_view;

    void on_request_impl(http::verb, text method, text target, int version, error_code&) override {
        out_.method = method;
        out_.target = target;
        out_.version = version;
    }

    /// Beast accepts a folded value, which a proxy may read differently (RFC 9112, 5.2). Such a
    /// value is in a later line or in a temporary buffer, instead of directly after its name.
    void on_field_impl(http::field, text name, text value, error_code& error) override {
        const char* after_colon = name.data() + name.size() + 1;
        while (is_space_or_tab(*after_colon))
            ++after_colon;
        if (value.data() == after_colon)
            out_.headers.push_back({name, value});
        else
            error = http::error::bad_obs_fold;
    }

    // clang-format off
    void on_response_impl(int, text, int, error_code&) override {}
    void on_header_impl(error_code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
    std::size_t on_body_impl(text, error_code&) override { return 0; }
    void on_chunk_header_impl(std::uint64_t, text, error_code&) override {}
    std::size_t on_chunk_body_impl(std::uint64_t, text, error_code&) override { return 0; }
    void on_finish_impl(error_code&) override {}
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(http::field, text, text, error_code&) override {}
#endif
    // clang-format on

    request& out_;
};

[[gnu::cold, gnu::noinline]] refusal
explain_parse_error(const boost::beast::error_code& error, std::string_view head) {
    for (std::size_t at = 0; (at = head.find('\n', at)) != std::string_view::npos; ++at) {
        if (at == 0 || head[at - 1] != '\r') return {400, "End each line with CR LF."};
        if (at + 1 < head.size() && is_space_or_tab(head[at + 1]))
            return {400, "Write each header on one line; folding is not allowed."};
    }
    if (std::ranges::count(head.substr(0, head.find('\r')), ' ') > 2)
        return {400, "The request line has an extra space; in a URL, write a space as %20."};
    if (error == http::error::bad_target) return {400, "Percent-encode the request target."};
    if (error == http::error::bad_version)
        return {400, "Only HTTP/1.1 and HTTP/1.0 are supported."};
    if (error == http::error::bad_content_length || error == http::error::multiple_content_length ||
        error == http::error::bad_transfer_encoding)
        return ambiguous_length();
    return {400, "The request line or a header is malformed: " + error.message() + "."};
}

} // namespace

std::optional<refusal> parse_request(std::string_view head, request& out) {
    request_parser parser(out);
    boost::beast::error_code error;
    parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
    if (error) return explain_parse_error(error, head);
    if (const auto length = parser.content_length()) out.content_length = *length;
    return std::nullopt;
}

[[gnu::cold, gnu::noinline]] refusal ambiguous_length() {
    return {
        400,
        "Send either one Content-Length header with a single decimal number, or "
        "Transfer-Encoding: chunked, not both."};
}

} // namespace streamld::net
