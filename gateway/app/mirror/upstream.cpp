#include "app/mirror/upstream.hpp"

#include "app/remote/json_body.hpp"
#include "base/ascii.hpp"

namespace streamld::app {

namespace {

// Each of an answer's two readings may end with the largest event.
constexpr std::size_t answer_bytes_max = 4 * store::payload_bytes_max;

std::string refusal_text(const remote::response& got) {
    const std::string text = "upstream answers " + std::to_string(got.status);
    if (got.status == 404 || got.status == 405)
        return text + " to POST /streamld/mirror: it is no streamld, or one too old for mirrors";
    if (got.status == 401)
        return text + ": --mirror-token-file must hold a token that is valid there";
    if (got.status / 100 == 3) return text + ": give --mirror the address to which it redirects";
    const std::string detail = remote::detail_in(got);
    return detail.empty() ? text : text + ": " + detail;
}

/// The way out that the text names is that of the commands, which have other options.
std::string silence_text(const remote::no_answer& fault) {
    const std::string text = fault.what();
    const bool is_untrusted = fault.why() == remote::trouble::untrusted;
    return text.substr(0, text.rfind("; ")) +
           (is_untrusted ? "; --mirror-ca FILE names the certificate to trust" : "");
}

} // namespace

remote::target upstream_at(std::string url) {
    if (url.starts_with("unix:")) return remote::target_at(url);
    const std::size_t end = url.find("://");
    std::string scheme = lower_case(url.substr(0, end));
    if (scheme.starts_with("ws")) scheme.replace(0, 2, "http");
    if (end == std::string::npos || (scheme != "http" && scheme != "https"))
        throw std::invalid_argument("it begins with https://, http://, wss://, ws:// or unix:");
    if (url.find_first_of("@?") != std::string::npos)
        throw std::invalid_argument(
            "it has no password and no query; see --mirror-token-file and --mirror-stream"
        );
    remote::target found = remote::target_at(scheme + url.substr(end));
    if (found.url.ends_with("/replication") && !found.url.ends_with("//replication"))
        found.url.erase(found.url.rfind('/'));
    return found;
}

remote::target upstream_of(const mirror::settings& settings) {
    remote::target found = upstream_at(settings.upstream);
    found.ca_file = settings.ca_file;
    if (!settings.token_file.empty())
        found.token = remote::token_in(settings.token_file, "--mirror-token-file");
    return found;
}

mirror::answer ask_upstream(
    remote::connection& upstream,
    const mirror::question& asked,
    std::chrono::milliseconds timeout,
    const transfer_watch& watch
) {
    remote::request request;
    request.method = "POST";
    request.path = "/streamld/mirror";
    request.headers = {"Content-Type: application/json", "Expect:"};
    request.body = mirror::encode(asked);
    request.connect_timeout = timeout;
    request.silence_max = asked.wait + timeout;
    request.is_stopped = watch.is_stopped;
    std::string body;
    remote::response got;
    try {
        got = upstream.stream(request, [&](std::string_view bytes) {
            watch.on_received(body.append(bytes).size());
            return body.size() <= answer_bytes_max;
        });
    } catch (const remote::no_answer& fault) {
        if (fault.why() == remote::trouble::cut || fault.why() == remote::trouble::silent)
            throw broken_link(silence_text(fault), std::move(body));
        throw std::runtime_error(silence_text(fault));
    }
    if (!got.is_success()) throw std::runtime_error(refusal_text(got));
    auto given = mirror::parse_answer(body);
    if (!given)
        throw std::runtime_error(
            "upstream's answer to POST /streamld/mirror is not that of a streamld"
        );
    return std::move(*given);
}

} // namespace streamld::app
