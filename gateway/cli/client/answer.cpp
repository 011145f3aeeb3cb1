#include "cli/client/answer.hpp"

#include "base/percent_encoding.hpp"
#include "base/printable.hpp"
#include "cli/common/target_options.hpp"
#include "http_client/json_body.hpp"

#include <algorithm>
#include <array>

namespace streamld::app {

namespace {

std::string slug_of(const boost::json::object& problem) {
    const boost::json::value* const type = problem.if_contains("type");
    if (type == nullptr || !type->is_string()) return {};
    const std::string_view url = type->get_string();
    return std::string{url.substr(url.rfind('/') + 1)};
}

/// The command's own text for errors whose detail is about HTTP. Empty for the others.
std::string text_for_slug(const boost::json::object& problem, const http_client::target& from) {
    const std::string slug = slug_of(problem);
    const boost::json::value* const head = problem.if_contains("head");
    if (slug == "precondition-failed" && head != nullptr && head->is_int64())
        return "the head of the stream is " + std::to_string(head->get_int64()) +
               ", which does not match --if-match; read the newer events, then retry";
    if (slug == "idempotency-conflict")
        return "this idempotency key was already used for a different event; use a new "
               "--idempotency-key";
    if (slug == "stream-closed")
        return "the stream is closed and accepts no more events; publish to another stream";
    if (slug == "unknown-path")
        return "the gateway does not know the requested path; check the URL with: streamld "
               "doctor " +
               from.name();
    return {};
}

std::string explain_refusal(
    const http_client::response& answer,
    const boost::json::object& problem,
    const http_client::target& from
) {
    const std::string detail = printable(http_client::detail_in(answer));
    if (const auto location = answer.header("location");
        answer.status / 100 == 3 && !location.empty())
        return from.name() + " redirects the request to " +
               printable(location.substr(0, location.find('?'))) +
               "; use a URL that reaches the gateway without a redirect";
    if (answer.status == 401 && answer.header("www-authenticate").starts_with("Basic"))
        return "a proxy at " + from.name() +
               " requires a user name and password; use a URL that bypasses its login";
    if (answer.status == 401 && from.token.empty())
        return "the gateway at " + from.name() + " requires a token; " + token_advice();
    if (answer.status == 401)
        return "the gateway at " + from.name() +
               " rejected the token; run streamld token explain to see why";
    if (detail.empty())
        return from.name() + " returned status " + std::to_string(answer.status) +
               ", and the response is not from a gateway; check the URL, and check that the "
               "gateway "
               "is running";
    if (answer.header("www-authenticate").find("insufficient_scope") != std::string_view::npos)
        return "permission denied: " + without_http_advice(detail) +
               " (run streamld token explain to see the token's permissions)";
    if (std::string text = text_for_slug(problem, from); !text.empty()) return text;
    // A schema violation quotes the user's own schema, which may contain any words.
    return slug_of(problem) == "schema-violation" ? detail : without_http_advice(detail);
}

/// Nothing identifies the gateway's 204, but another server may give that response to every
/// request.
bool always_returns_204(http_client::connection& server) {
    http_client::request probe;
    probe.method = "HEAD";
    probe.path = "/openapi.json";
    try {
        return server.send(probe).status == 204;
    } catch (const http_client::no_answer&) {
        return false; // The gateway may have stopped after the write.
    }
}

} // namespace

std::string without_http_advice(std::string detail) {
    constexpr std::array<std::string_view, 10> http_terms{
        "curl",
        "-H ",
        "--json",
        "--data",
        "Content-",
        "ContentType",
        "Accept:",
        "header",
        "parameter",
        "application/x-ndjson"};
    const std::size_t advice = detail.find("; ");
    std::size_t first_term = std::string::npos;
    for (const std::string_view term : http_terms)
        first_term = std::min(first_term, detail.find(term, advice));
    if (first_term != std::string::npos) detail.resize(detail.rfind("; ", first_term));
    return detail;
}

bool is_temporary(int status) noexcept {
    return status == 425 || status == 429 || (status >= 502 && status <= 504);
}

void require_success(const http_client::response& answer, const http_client::target& from) {
    if (answer.is_success()) return;
    const auto problem = http_client::object_in(answer).value_or(boost::json::object{});
    throw refusal(answer.status, explain_refusal(answer, problem, from), slug_of(problem));
}

boost::json::object
object_of(const http_client::response& answer, const http_client::target& from) {
    require_success(answer, from);
    auto read = http_client::object_in(answer);
    if (!read)
        throw refusal(answer.status, from.name() + " is not a streamld gateway; check the URL");
    return std::move(*read);
}

boost::json::object ask(http_client::connection& gateway, const http_client::request& what) {
    return object_of(gateway.send(what), gateway.where());
}

boost::json::object send_write(
    http_client::connection& gateway,
    const http_client::request& what,
    std::initializer_list<std::string_view> fields
) {
    const http_client::response answer = gateway.send(what);
    require_success(answer, gateway.where());
    auto body = http_client::object_in(answer).value_or(boost::json::object{});
    const auto is_present = [&body](std::string_view field) { return body.contains(field); };
    const bool is_confirmed = fields.size() == 0
                                  ? answer.status == 204 && !always_returns_204(gateway)
                                  : std::ranges::any_of(fields, is_present);
    if (!is_confirmed)
        throw refusal(
            answer.status,
            gateway.where().name() + " returned status " + std::to_string(answer.status) +
                ", but the response is not a gateway's confirmation; check the URL, and whether a "
                "proxy requires a login"
        );
    return body;
}

std::string stream_path(std::string_view stream, std::string_view rest) {
    return "/streams/" + percent_encode(stream) + std::string{rest};
}

std::string query_of(const query_parameters& parameters) {
    std::string text;
    for (const auto& [name, value] : parameters)
        if (!value.empty())
            text += (text.empty() ? "?" : "&") + std::string{name} + "=" + percent_encode(value);
    return text;
}

void for_each_stream(
    http_client::connection& gateway,
    const std::string& prefix,
    const std::function<bool(const boost::json::object&)>& visit
) {
    for (std::string after;;) {
        http_client::request request;
        request.path =
            "/streams" + query_of({{"prefix", prefix}, {"after", after}, {"limit", "1000"}});
        const boost::json::object page = ask(gateway, request);
        for (const boost::json::value& stream : page.at("streams").as_array())
            if (!visit(stream.as_object())) return;
        if (!page.contains("next")) return;
        after = std::string_view{page.at("next").as_string()};
    }
}

} // namespace streamld::app
