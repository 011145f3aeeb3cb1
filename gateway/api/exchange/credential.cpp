#include "api/exchange/credential.hpp"

#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace streamld::api {

namespace {

/// What follows `Bearer`; another scheme is for a proxy in front.
std::optional<std::string> bearer_token(const exchange& request) {
    constexpr std::string_view scheme = "Bearer";
    const auto header = request.header("Authorization");
    if (!header) return std::nullopt;
    if (request.request().count("Authorization") > 1)
        throw problem(kind::invalid_request, "the request has more than one Authorization header");
    auto token = *header;
    if (!equals_ignoring_case(take_part(token, ' '), scheme)) return std::nullopt;
    token.remove_prefix(std::min(token.find_first_not_of(' '), token.size()));
    return std::string(token);
}

/// The first one of that name: a browser sends the one with the closest path first. Many programs
/// percent-encode what they put there.
std::optional<std::string> find_cookie(const exchange& request, std::string_view name) {
    if (name.empty()) return std::nullopt;
    for (const net::header_field& field : request.request().headers) {
        if (!equals_ignoring_case(field.name, "Cookie")) continue;
        std::string_view rest = field.value;
        while (!rest.empty()) {
            std::string_view value = trimmed(take_part(rest, ';'));
            if (take_part(value, '=') != name) continue;
            value = trimmed(value, "\"");
            return percent_decode(value, false).value_or(std::string{value});
        }
    }
    return std::nullopt;
}

/// Browsers add cookies to the requests of any site. Which one has asked, they say themselves: in
/// Origin, which they leave out where a page reads from its own server, or else in Sec-Fetch-Site.
bool is_asked_by_friend(const exchange& request) {
    const auto& listed = request.shard.settings.allowed_origins;
    switch (request.asked_by) {
    case auth::origin_verdict::same_origin:
        return true;
    case auth::origin_verdict::listed: // `null` may be any site in a frame.
        return request.header("Origin") != "null" &&
               std::find(listed.begin(), listed.end(), "*") == listed.end();
    case auth::origin_verdict::absent:
        return request.method == "GET" && request.header("Sec-Fetch-Site") == "same-origin";
    case auth::origin_verdict::refused:
        break;
    }
    return false;
}

/// Returns why the user header cannot be trusted, or nothing.
std::string_view distrust_of_user_header(const exchange& request) {
    if (!request.shard.settings.trusted_proxies.contains(request.from))
        return "--user-header was ignored, because the connection is not from a --trusted-proxy";
    // Through DNS rebinding, a web page could send the header from a trusted address.
    if (!has_allowed_host(request))
        return "--user-header was ignored, because the Host is unknown; set --public-url";
    if (!is_asked_by_friend(request))
        return "--user-header was ignored, because neither Origin nor Sec-Fetch-Site shows an "
               "allowed origin; browsers send Sec-Fetch-Site only over HTTPS";
    return {};
}

/// What applies to a request without a token or ticket.
credential find_ambient_credential(const exchange& request) {
    using place = credential::place;
    const settings& limits = request.shard.settings;
    credential found;
    if (auto cookie = find_cookie(request, limits.token_cookie)) {
        if (is_asked_by_friend(request)) return {place::cookie, std::move(*cookie)};
        found.ignored = "--token-cookie was ignored, because neither Origin nor Sec-Fetch-Site "
                        "shows an allowed origin";
    }
    const std::string_view user = request.header(limits.user_header).value_or("");
    if (!user.empty()) found.ignored = distrust_of_user_header(request);
    if (!user.empty() && found.ignored.empty()) {
        if (request.request().count(limits.user_header) > 1 || !store::is_valid_name(user))
            throw problem(
                kind::unauthorized,
                "the proxy must send one " + limits.user_header +
                    " header with at most 512 bytes of UTF-8"
            );
        return {place::proxy, std::string(user)};
    }
    if (has_allowed_host(request)) found.stands_in = place::anonymous;
    return found;
}

} // namespace

bool has_allowed_host(const exchange& request) {
    return request.shard.hosts.is_allowed(
        request.header("Host").value_or(std::string_view()), request.shard.settings.access_rules()
    );
}

std::optional<std::string> find_in_query(std::string_view query, std::string_view name) {
    std::optional<std::string> found;
    while (!query.empty()) {
        const auto pair = take_query_pair(query);
        if (percent_decode(pair.name, true) != name) continue;
        auto value = percent_decode(pair.value, true);
        if (found || !value)
            throw problem(
                kind::invalid_parameter,
                '`' + std::string(name) + "` is repeated or has invalid percent-encoding"
            );
        found = std::move(value);
    }
    return found;
}

credential find_credential(const exchange& request) {
    using place = credential::place;
    auto in_header = bearer_token(request);
    auto in_query = find_in_query(request.raw_query(), "access_token");
    auto ticket = find_in_query(request.raw_query(), "ticket");
    if (int{in_header.has_value()} + int{in_query.has_value()} + int{ticket.has_value()} > 1)
        throw problem(
            kind::invalid_request,
            "send only one credential: an Authorization header, `access_token` or `ticket`"
        );
    if (in_header) return {place::header, std::move(*in_header)};
    if (in_query) return {place::query, std::move(*in_query)};
    if (ticket) return {place::ticket, std::move(*ticket)};
    return find_ambient_credential(request);
}

bool is_for_one_caller(const exchange& request) {
    std::string_view query = request.raw_query();
    while (!query.empty()) {
        const auto name = percent_decode(take_query_pair(query).name, true);
        if (name == "access_token" || name == "ticket") return true;
    }
    const settings& limits = request.shard.settings;
    return (!limits.token_cookie.empty() && find_cookie(request, limits.token_cookie)) ||
           (!limits.user_header.empty() && request.header(limits.user_header));
}

} // namespace streamld::api
