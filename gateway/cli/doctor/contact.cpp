#include "auth/settings.hpp"
#include "base/split.hpp"
#include "cli/common/target_options.hpp"
#include "cli/doctor/asking.hpp"
#include "cli/doctor/checks.hpp"
#include "cli/doctor/cures.hpp"
#include "http_client/connection.hpp"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace streamld::app::doctor {

namespace {

using std::chrono::milliseconds;
using std::chrono::system_clock;

constexpr std::chrono::seconds clock_difference_max{5};

// HAProxy retries for three seconds before it reports that the gateway is down.
constexpr std::chrono::seconds outage_response_timeout{10};

// ---------------------------------------------------------------- the way to the gateway

bool is_outage(const http_client::response& answer) {
    return answer.status >= 502 && answer.status <= 504;
}

finding judge_answer(const http_client::response& answer, std::string_view proxy) {
    if (answer.status == 200)
        return {
            "gateway",
            verdict::good,
            proxy.empty() ? "the gateway responds"
                          : "the gateway responds through " + std::string{proxy}};
    if (answer.status >= 300 && answer.status < 400)
        return {
            "gateway",
            verdict::fault,
            "this URL redirects to " + std::string{answer.header("location")} +
                "; run streamld doctor with the new address"};
    if (is_outage(answer))
        return {
            "gateway",
            verdict::fault,
            "the proxy cannot reach a gateway (status " + std::to_string(answer.status) +
                "); if you have stopped the gateway, this is expected and needs no fix",
            cures_of(cause::no_gateway, proxy)};
    return {
        "gateway",
        verdict::fault,
        "/healthz returns status " + std::to_string(answer.status) +
            " instead of 200; check the URL, and check that the proxy removes any path prefix "
            "before it forwards a request"};
}

/// Checks the proxy's own response to a subscription, so the gateway must be down.
finding check_outage_response(const http_client::target& to) {
    http_client::request request = quick_question("/doctor/stream?events=0");
    request.headers = {"Accept: text/event-stream", "Origin: https://app.example"};
    request.silence_max = outage_response_timeout;
    const std::string advice = "; see \"While the gateway is down\" in docs/operations/proxies.md";
    http_client::response response;
    try {
        response = http_client::connection{to}.send(request);
    } catch (const http_client::no_answer& error) {
        return {
            "outage",
            verdict::remark,
            "an SSE request got no response: " + std::string{error.what()} + advice};
    }
    if (response.status != 200 || !response.header("content-type").starts_with("text/event-stream"))
        return {
            "outage",
            verdict::fault,
            "EventSource stops permanently during an outage, because the proxy does not respond "
            "with an event stream and status 200" +
                advice};
    if (response.header("access-control-allow-origin").empty())
        return {
            "outage",
            verdict::remark,
            "EventSource on another origin stops permanently during an outage, because the proxy's "
            "response has no CORS headers" +
                advice};
    return {"outage", verdict::good, "EventSource keeps reconnecting during an outage"};
}

bool accepts_h2c(const http_client::target& to) {
    http_client::request request = quick_question("/healthz");
    request.requires_http2 = true;
    try {
        return http_client::connection{to}.send(request).is_http2;
    } catch (const http_client::no_answer&) {
        return false;
    }
}

finding judge_http_version(const http_client::target& to, bool is_http2, std::string_view proxy) {
    static constexpr const char* six = "over HTTP/1.1, a browser opens at most six connections per "
                                       "site, so a seventh SSE connection has to wait";
    if (is_http2)
        return {
            "http-version",
            verdict::good,
            "HTTP/2 is available, so browser tabs share one connection"};
    if (!to.url.starts_with("https://"))
        return {
            "http-version",
            verdict::remark,
            std::string{
                accepts_h2c(to) ? "HTTP/2 is available to proxies (h2c), but not to browsers; "
                                : "only HTTP/1.1 is available; "} +
                six + "; use HTTPS with HTTP/2 for browsers"};
    const std::string_view authority = split_url(to.url).value().authority;
    const auto colon = authority.find(':', authority.rfind(']') + 1);
    const std::string port{colon == std::string_view::npos ? "443" : authority.substr(colon + 1)};
    // The gateway itself may be at the other end, and its readers may be no browsers.
    return {
        "http-version",
        proxy.empty() ? verdict::remark : verdict::fault,
        std::string{six} + "; this server does not offer HTTP/2" +
            (proxy.empty() ? "; if it is the gateway itself, set --http2 on" : ""),
        cures_of(cause::no_http2, proxy, port)};
}

/// Certificates may live for years or for hours. One is late when less than a fifth of its time is
/// left, at most two weeks.
finding judge_certificate(const http_client::certificate_time& valid) {
    const auto left = valid.until - system_clock::now();
    const auto late = std::min<system_clock::duration>(
        (valid.until - valid.from) / 5, std::chrono::hours{14 * 24}
    );
    const auto hours = std::chrono::duration_cast<std::chrono::hours>(left).count();
    const std::string time =
        hours >= 48 ? std::to_string(hours / 24) + " days" : std::to_string(hours) + " hours";
    if (left < late)
        return {
            "certificate",
            verdict::fault,
            "the certificate expires in " + time + "; renew it and reload the proxy"};
    return {
        "certificate", verdict::good, "the certificate is trusted and valid for another " + time};
}

// ---------------------------------------------------------------- the request as it arrived

/// What /doctor/echo tells.
struct echo {
    system_clock::time_point time;
    milliseconds heartbeat;
    std::uint64_t body_bytes_max;
    boost::json::object headers;
};

/// Nothing, unless a gateway has let us in.
std::optional<echo> read_echo(const http_client::response& answer) {
    boost::system::error_code fault;
    const boost::json::value told = boost::json::parse(answer.body, fault);
    if (answer.status != 200 || fault || !told.is_object()) return std::nullopt;
    const auto number = [&told](std::string_view name) -> std::int64_t {
        const boost::json::value* const value = told.get_object().if_contains(name);
        return value != nullptr && value->is_int64() ? value->get_int64() : 0;
    };
    const boost::json::value* const headers = told.get_object().if_contains("headers");
    if (headers == nullptr || !headers->is_object()) return std::nullopt;
    return echo{
        system_clock::time_point{milliseconds{number("time")}},
        milliseconds{number("heartbeat")},
        static_cast<std::uint64_t>(number("maxBody")),
        headers->get_object()};
}

struct sent_header {
    std::string name;
    std::string value;
    std::string_view loss; // What becomes of clients without it.
};

const sent_header sent_headers[] = {
    {"Last-Event-ID", "7", "clients miss events when they reconnect"},
    {"Idempotency-Key", "streamld-doctor", "a retried publish is stored twice"},
    {"If-Match", "\"7\"", "conditional publishes are stored without checking the condition"},
};

finding lost(const std::string& name, std::string_view loss, std::string_view proxy) {
    return {
        "headers",
        verdict::fault,
        "the proxy does not forward the " + name + " header, so " + std::string{loss},
        cures_of(cause::lost_header, proxy, name)};
}

std::vector<finding> judge_headers(const boost::json::object& arrived, std::string_view proxy) {
    std::vector<finding> findings;
    for (const auto& [name, value, loss] : sent_headers)
        if (const auto* seen = arrived.if_contains(name);
            seen == nullptr || *seen != boost::json::string_view{value})
            findings.push_back(lost(name, loss, proxy));
    if (!arrived.contains("Authorization"))
        findings.push_back(lost("Authorization", "tokens do not reach the gateway", proxy));
    if (findings.empty())
        findings.push_back({"headers", verdict::good, "request headers arrive unchanged"});
    return findings;
}

finding judge_clock(system_clock::time_point theirs, system_clock::time_point ours) {
    const auto ahead = std::chrono::duration_cast<milliseconds>(theirs - ours);
    if (std::chrono::abs(ahead) <= clock_difference_max)
        return {"clock", verdict::good, "the gateway's clock matches this machine's clock"};
    return {
        "clock",
        verdict::fault,
        "the gateway's clock is " + seconds_text(std::chrono::abs(ahead)) +
            (ahead.count() > 0 ? " ahead of" : " behind") +
            " this machine's clock, so JWTs may be rejected as expired or not yet valid",
        {{"systemd", "on the machine whose clock is wrong", "timedatectl set-ntp true"}}};
}

finding judge_refusal(
    const http_client::target& to, const http_client::response& answer, std::string_view proxy
) {
    const bool has_token = !to.token.empty();
    const bool was_token_seen =
        answer.header("www-authenticate").find("invalid_token") != std::string_view::npos;
    if (answer.status == 401 && !has_token)
        return {
            "access",
            verdict::fault,
            "the gateway requires a token for the remaining checks; " + token_advice()};
    if (answer.status == 401 && !was_token_seen)
        return lost("Authorization", "tokens do not reach the gateway", proxy);
    if (answer.status == 403 &&
        answer.body.find("serves only its own machine") != std::string::npos)
        return {
            "access",
            verdict::fault,
            "the gateway requires no token, so it refuses the requests of a proxy; " +
                std::string(auth::open_gateway_remedies)};
    if (answer.status == 403 && !has_token) {
        std::vector<cure> cures = cures_of(cause::lost_host, proxy);
        cures.push_back({"streamld", "in the options of streamld serve", "--public-url " + to.url});
        return {
            "access",
            verdict::fault,
            "the gateway rejects the host name in the request: either the proxy does not forward "
            "the Host header, or --public-url is not set to this address; also " +
                std::string(auth::open_gateway_remedies),
            std::move(cures)};
    }
    if (answer.status == 404 || answer.status == 200)
        return {
            "access",
            verdict::fault,
            "/doctor/echo did not return a gateway's response; check that the URL points to a "
            "gateway and that the proxy forwards this path"};
    return {
        "access",
        verdict::fault,
        "the gateway rejects the request with status " + refusal_text(answer)};
}

} // namespace

first_contact reach(const http_client::target& to) {
    http_client::request what = quick_question("/healthz");
    what.may_use_http2 = true;
    what.silence_max = outage_response_timeout;
    first_contact found;
    http_client::response answer;
    try {
        http_client::connection link{to};
        answer = link.send(what);
    } catch (const http_client::no_answer& fault) {
        const bool is_tls = fault.why() == http_client::trouble::untrusted;
        found.findings.push_back({is_tls ? "certificate" : "gateway", verdict::fault, fault.what()}
        );
        return found;
    }
    found.proxy = proxy_named_in(answer.header("server"), answer.header("via"));
    found.has_gateway = answer.status == 200;
    found.findings.push_back(judge_answer(answer, found.proxy));
    if (answer.certificate) found.findings.push_back(judge_certificate(*answer.certificate));
    if (is_outage(answer)) found.findings.push_back(check_outage_response(to));
    if (found.has_gateway)
        found.findings.push_back(judge_http_version(to, answer.is_http2, found.proxy));
    return found;
}

introduction introduce(const http_client::target& to, std::string_view proxy) {
    http_client::request what = quick_question("/doctor/echo");
    for (const auto& [name, value, loss] : sent_headers)
        what.headers.push_back(name + ": " + value);
    if (to.token.empty()) what.headers.emplace_back("Authorization: Bearer streamld-doctor");
    http_client::connection link{to};
    const auto asked_at = system_clock::now();
    const http_client::response answer = link.send(what);
    const auto answered_at = system_clock::now();

    introduction said;
    said.proxy = proxy;
    const std::optional<echo> seen = read_echo(answer);
    if (!seen) {
        said.findings.push_back(judge_refusal(to, answer, proxy));
        return said;
    }
    said.is_admitted = true;
    said.heartbeat = seen->heartbeat;
    said.body_bytes_max = seen->body_bytes_max;
    // Traefik does not name itself in responses. Apache sends only the first of these headers.
    if (proxy.empty() && seen->headers.contains("X-Forwarded-Server") &&
        seen->headers.contains("X-Real-IP"))
        said.proxy = "Traefik";
    said.findings = judge_headers(seen->headers, said.proxy);
    if (!said.proxy.empty())
        said.findings.push_back(
            {"outage",
             verdict::remark,
             "to test whether EventSource survives an outage behind " + std::string{said.proxy} +
                 ", run this command while the gateway is stopped"}
        );
    said.findings.push_back(judge_clock(seen->time, asked_at + (answered_at - asked_at) / 2));
    return said;
}

} // namespace streamld::app::doctor
