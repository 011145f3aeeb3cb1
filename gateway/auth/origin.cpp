#include "auth/origin.hpp"

#include "base/ascii.hpp"
#include "base/split.hpp"

#include <algorithm>
#include <cstdint>
#include <idn2.h>
#include <memory>

namespace streamld::auth {

namespace {

/// Of pages without one of their own: local files, sandboxed frames.
constexpr std::string_view null_origin = "null";

/// Stands around a host, never in it; nor does a rule's star.
bool is_delimiter(char c) noexcept {
    return c == '/' || c == '@' || c == '?' || c == '#' || c == '\\' || c == ' ' || c == '*';
}

/// `scheme://host[:port]`, in lower case and without the root's dot; the port is the scheme's own
/// where none stands there.
struct site {
    std::string scheme;
    std::string host; // IPv6 with its brackets. Empty for `file://` and the like.
    std::uint16_t port = 0;

    [[nodiscard]] bool is_web() const noexcept { return scheme == "http" || scheme == "https"; }

    friend bool operator==(const site&, const site&) = default;
};

/// Empty if it is not `host[:port]`.
std::optional<site> parse_authority(std::string_view text) {
    site parsed;
    auto host_end = text.size();
    if (text.starts_with('[')) {
        const auto bracket = text.find(']');
        if (bracket == std::string_view::npos) return std::nullopt;
        host_end = bracket + 1;
    } else {
        host_end = std::min(text.find(':'), text.size());
    }
    parsed.host = lower_case(text.substr(0, host_end));
    if (parsed.host.size() > 1 && parsed.host.ends_with('.')) parsed.host.pop_back();
    const auto rest = text.substr(host_end);
    if (!rest.empty()) {
        const auto port = parse_integer<std::uint16_t>(rest.substr(1));
        if (rest.front() != ':' || (rest.size() > 1 && !port)) return std::nullopt;
        parsed.port = port.value_or(0);
    }
    if (parsed.host.empty() || std::any_of(parsed.host.begin(), parsed.host.end(), is_delimiter))
        return std::nullopt;
    return parsed;
}

void fill_port(site& place) {
    if (place.port == 0 && place.is_web()) place.port = place.scheme == "https" ? 443 : 80;
}

/// The site of an origin or a URL.
std::optional<site> parse_site(std::string_view url) {
    const auto parts = split_url(url);
    if (!parts || parts->scheme.empty() || !is_alphanumeric_or("+-.", parts->scheme))
        return std::nullopt;
    auto parsed =
        parts->authority.empty() && !parts->is_http() ? site{} : parse_authority(parts->authority);
    if (!parsed) return std::nullopt;
    parsed->scheme = lower_case(parts->scheme);
    fill_port(*parsed);
    return parsed;
}

/// `https://*.example`: names below it; `http://localhost:*`: whatever its port.
struct site_rule {
    site place;
    bool takes_subdomains = false;
    bool takes_any_port = false;

    [[nodiscard]] bool allows(const site& origin) const {
        if (origin.scheme != place.scheme) return false;
        if (!takes_any_port && origin.port != place.port) return false;
        if (!takes_subdomains) return origin.host == place.host;
        return origin.host.size() > place.host.size() + 1 &&
               origin.host.ends_with('.' + place.host);
    }
};

std::optional<site_rule> parse_rule(std::string_view text) {
    constexpr std::string_view any_name = "://*.";
    constexpr std::string_view any_port = ":*";
    site_rule rule;
    std::string url{text};
    if (url.ends_with('/') && !url.ends_with("://")) url.pop_back();
    const auto star = url.find(any_name);
    rule.takes_subdomains = star != std::string::npos;
    if (rule.takes_subdomains) url.erase(star + 3, 2);
    rule.takes_any_port = url.ends_with(any_port);
    if (rule.takes_any_port) url.resize(url.size() - any_port.size());
    auto place = parse_site(url);
    if (!place || has_url_path(url)) return std::nullopt;
    if (rule.takes_subdomains && place->host.empty()) return std::nullopt;
    rule.place = std::move(*place);
    return rule;
}

/// A proxy in front may have ended TLS, so Host fits the origin with the origin's own scheme.
bool is_site_of_host(const site& origin, std::string_view host) {
    auto named = parse_authority(host);
    if (!named) return false;
    named->scheme = origin.scheme;
    fill_port(*named);
    return *named == origin;
}

/// Is this Host the public URL's? A proxy may have left out its port.
bool is_host_of(const site& own, std::string_view host) {
    const auto named = parse_authority(host);
    return named && named->host == own.host && (named->port == 0 || named->port == own.port);
}

/// Names without a dot and bare addresses: public name servers cannot point one of these here.
bool is_beyond_public_names(std::string_view host) {
    return host.starts_with('[') || host.find('.') == std::string_view::npos ||
           host.find_first_not_of("0123456789.") == std::string_view::npos;
}

/// Did the page come from this server?
bool is_own(const site& from, std::optional<std::string_view> host, const access_rules& rules) {
    const auto own = parse_site(rules.public_url);
    if (own == from) return true;
    // A page that came without TLS may be anybody's on the way.
    const bool lacks_tls = own && own->scheme == "https" && from.scheme == "http";
    return host && is_site_of_host(from, *host) && !(lacks_tls && is_host_of(*own, *host));
}

/// `origin` is `null`, or the site's.
bool is_listed(
    std::string_view origin, const std::optional<site>& from, const access_rules& rules
) {
    const auto allows = [&](const std::string& allowed) {
        if (!from) return allowed == origin;
        if (allowed == "*") return true;
        const auto rule = parse_rule(allowed);
        return rule && rule->allows(*from);
    };
    return std::any_of(rules.allowed_origins.begin(), rules.allowed_origins.end(), allows);
}

bool allows_any(const access_rules& rules) {
    return std::find(rules.allowed_origins.begin(), rules.allowed_origins.end(), "*") !=
           rules.allowed_origins.end();
}

} // namespace

std::optional<std::string> to_ascii_url(std::string_view url) {
    if (std::all_of(url.begin(), url.end(), is_ascii)) return std::string{url};
    const auto begin = url.find("://");
    if (begin == std::string_view::npos) return std::nullopt;
    const auto end = std::min(url.find_first_of(":/?#", begin + 3), url.size());
    const std::string host{url.substr(begin + 3, end - begin - 3)};
    char* made = nullptr;
    const int fault = idn2_to_ascii_8z(host.c_str(), &made, IDN2_NONTRANSITIONAL);
    const std::unique_ptr<char, decltype(&idn2_free)> ascii{made, &idn2_free};
    if (fault != IDN2_OK) return std::nullopt;
    return std::string{url.substr(0, begin + 3)} + ascii.get() + std::string{url.substr(end)};
}

bool is_origin_rule(std::string_view text) {
    if (text == "*" || text == null_origin) return true;
    const auto rule = parse_rule(text);
    // Pages have none of these.
    return rule && rule->place.scheme != "ws" && rule->place.scheme != "wss" &&
           rule->place.scheme != "ftp";
}

std::string host_name(std::string_view url_or_authority) {
    const bool is_url = url_or_authority.find("://") != std::string_view::npos;
    const auto parsed = is_url ? parse_site(url_or_authority) : parse_authority(url_or_authority);
    return parsed ? parsed->host : std::string();
}

bool is_local_url(std::string_view url) {
    const std::string host = host_name(url);
    return host == "localhost" || host.ends_with(".localhost") || host == "[::1]" ||
           (host.starts_with("127.") && is_beyond_public_names(host));
}

bool is_host_allowed(std::optional<std::string_view> host, const access_rules& rules) {
    if (!host || host->empty()) return true;
    if (!rules.is_loopback && rules.public_url.empty()) return true;
    const auto named = parse_authority(*host);
    if (!named) return false;
    if (named->host == "localhost" || named->host == "127.0.0.1" || named->host == "[::1]")
        return true;
    if (!rules.is_loopback && is_beyond_public_names(named->host)) return true;
    const auto own = parse_site(rules.public_url);
    return own && own->host == named->host;
}

origin_verdict judge_origin(
    std::optional<std::string_view> origin,
    std::optional<std::string_view> host,
    const access_rules& rules
) {
    if (!origin) return origin_verdict::absent;
    const auto from = parse_site(*origin);
    if (*origin != null_origin && (!from || has_url_path(*origin))) return origin_verdict::refused;
    if (from && from->is_web() && is_own(*from, host, rules)) return origin_verdict::same_origin;
    return is_listed(*origin, from, rules) ? origin_verdict::listed : origin_verdict::refused;
}

header_list cors_headers(std::string_view origin, const access_rules& rules) {
    header_list headers;
    headers.emplace_back("Access-Control-Allow-Origin", origin);
    // A site that was named may send the visitor's cookies (for a proxy in front); an unnamed one
    // may not, and `null` is anybody's.
    if (!allows_any(rules) && origin != null_origin)
        headers.emplace_back("Access-Control-Allow-Credentials", "true");
    headers.emplace_back(
        "Access-Control-Expose-Headers",
        "ETag, Link, Link-Template, Location, Idempotency-Replayed, Retry-After, X-Request-Id"
    );
    return headers;
}

header_list preflight_headers(const preflight& asked) {
    std::string allowed =
        "Accept, Authorization, Cache-Control, Content-Type, Idempotency-Key, If-Match, "
        "If-None-Match, Last-Event-ID, StreamLD-Key, X-Request-Id";
    if (!asked.headers.empty()) allowed.append(", ").append(asked.headers);
    header_list headers;
    headers.emplace_back("Access-Control-Allow-Methods", "GET, HEAD, POST, PUT, DELETE");
    headers.emplace_back("Access-Control-Allow-Headers", std::move(allowed));
    headers.emplace_back("Access-Control-Max-Age", "600");
    if (asked.asks_for_private_network)
        headers.emplace_back("Access-Control-Allow-Private-Network", "true");
    return headers;
}

} // namespace streamld::auth
