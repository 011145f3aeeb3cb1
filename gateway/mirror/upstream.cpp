#include "mirror/upstream.hpp"

#include "base/ascii.hpp"
#include "http_client/json_body.hpp"

namespace streamld::mirror {

namespace {

// Each of an answer's two readings may end with the largest event.
constexpr std::size_t answer_bytes_max = 4 * store::payload_bytes_max;

std::string refusal_text(const http_client::response& got) {
    const std::string text = "the upstream responded with status " + std::to_string(got.status);
    if (got.status == 404 || got.status == 405)
        return text + " to POST /streamld/mirror; check that --mirror is the URL of a streamld "
                      "gateway that supports mirrors";
    if (got.status == 401)
        return text + ": --mirror-token-file must contain a token that the upstream accepts";
    if (got.status / 100 == 3)
        return text + "; set --mirror to the URL that the upstream redirects to";
    const std::string detail = http_client::detail_in(got);
    return detail.empty() ? text : text + ": " + detail;
}

/// The way out that the text names is that of the commands, which have other options.
std::string silence_text(const http_client::no_answer& fault) {
    const std::string text = fault.what();
    const bool is_untrusted = fault.why() == http_client::trouble::untrusted;
    return text.substr(0, text.rfind("; ")) +
           (is_untrusted ? "; specify the CA certificate to trust with --mirror-ca FILE" : "");
}

} // namespace

http_client::target upstream_at(std::string url) {
    if (url.starts_with("unix:")) return http_client::target_at(url);
    const std::size_t end = url.find("://");
    std::string scheme = lower_case(url.substr(0, end));
    if (scheme.starts_with("ws")) scheme.replace(0, 2, "http");
    if (end == std::string::npos || (scheme != "http" && scheme != "https"))
        throw std::invalid_argument(
            "the URL must start with https://, http://, wss://, ws:// or unix:"
        );
    if (url.find_first_of("@?") != std::string::npos)
        throw std::invalid_argument("the URL must have no password and no query; use "
                                    "--mirror-token-file and --mirror-stream instead");
    http_client::target found = http_client::target_at(scheme + url.substr(end));
    if (found.url.ends_with("/replication") && !found.url.ends_with("//replication"))
        found.url.erase(found.url.rfind('/'));
    return found;
}

http_client::target upstream_of(const mirror::settings& settings) {
    http_client::target found = upstream_at(settings.upstream);
    found.ca_file = settings.ca_file;
    if (!settings.token_file.empty())
        found.token = http_client::token_in(settings.token_file, "--mirror-token-file");
    return found;
}

answer ask_upstream(
    http_client::connection& upstream,
    const question& asked,
    std::chrono::milliseconds timeout,
    const transfer_watch& watch
) {
    http_client::request request;
    request.method = "POST";
    request.path = "/streamld/mirror";
    request.headers = {"Content-Type: application/json", "Expect:"};
    request.body = encode(asked);
    request.connect_timeout = timeout;
    request.silence_max = asked.wait + timeout;
    request.is_stopped = watch.is_stopped;
    std::string body;
    http_client::response got;
    try {
        got = upstream.stream(request, [&](std::string_view bytes) {
            watch.on_received(body.append(bytes).size());
            return body.size() <= answer_bytes_max;
        });
    } catch (const http_client::no_answer& fault) {
        if (fault.why() == http_client::trouble::cut || fault.why() == http_client::trouble::silent)
            throw broken_link(silence_text(fault), std::move(body));
        throw std::runtime_error(silence_text(fault));
    }
    if (got.status == 401 || got.status == 403) throw rejection(refusal_text(got));
    if (!got.is_success()) throw std::runtime_error(refusal_text(got));
    auto given = parse_answer(body);
    if (!given)
        throw std::runtime_error("the upstream's response to POST /streamld/mirror is invalid; "
                                 "check that --mirror is the URL of a streamld gateway");
    return std::move(*given);
}

} // namespace streamld::mirror
