#include "cli/doctor/paths.hpp"

#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "cli/doctor/asking.hpp"
#include "cli/doctor/cures.hpp"
#include "http_client/json_body.hpp"

#include <algorithm>
#include <optional>
#include <string>

namespace streamld::app::doctor {

namespace {

constexpr std::string_view plain_probe = "/doctor/path/plain";

struct normalized_url {
    std::string origin; // In lower case, without a default port. Empty in a relative URL.
    std::string path;
};

normalized_url normalize_url(std::string_view url) {
    const auto parts = split_url(url);
    if (url.starts_with('/') || !parts) return {"", std::string{url}};
    std::string origin = lower_case(url.substr(0, url.size() - parts->path.size()));
    const std::string_view default_port = origin.starts_with("https:") ? ":443" : ":80";
    if (origin.ends_with(default_port)) origin.resize(origin.size() - default_port.size());
    return {origin, std::string{parts->path}};
}

http_client::response send_probe(const http_client::target& to, std::string_view path) {
    return http_client::connection{to}.send(quick_question(std::string{path}));
}

/// The text that reached /doctor/path, or nothing if that endpoint did not respond.
std::optional<std::string> echoed_text(const http_client::response& response) {
    const auto body = http_client::object_in(response);
    const boost::json::value* const text = body ? body->if_contains("encodedText") : nullptr;
    if (response.status != 200 || text == nullptr || !text->is_string()) return std::nullopt;
    return percent_decode(text->get_string(), false);
}

finding untested(const std::string& subject, const http_client::response& response) {
    return {
        "",
        verdict::remark,
        subject + " were not tested: " + std::string{plain_probe} + " returns status " +
            std::to_string(response.status) +
            "; upgrade the gateway, or let the proxy forward that path"};
}

/// The target of the Link with rel="self", which a proxy may have joined with links of its own.
std::string_view self_link(const http_client::response& response) {
    for (const auto& [name, value] : response.headers) {
        const std::size_t end = value.find(">; rel=\"self\"");
        if (name != "link" || end == std::string::npos) continue;
        const std::size_t start = value.rfind('<', end) + 1;
        return std::string_view{value}.substr(start, end - start);
    }
    return {};
}

/// Another application may own the path, so the request has no token.
bool reaches_a_gateway(http_client::target to, const normalized_url& link) {
    to.url = link.origin;
    to.token.clear();
    to.token_file.clear();
    return echoed_text(send_probe(to, link.path)).has_value();
}

finding judge_link(const http_client::target& at, const std::string& header, std::string_view url) {
    if (url.empty())
        return {"", verdict::fault, "the proxy removes the " + header + " header from responses"};
    const normalized_url base = normalize_url(at.url);
    normalized_url link = normalize_url(url);
    if (link.origin.empty()) link.origin = base.origin;
    if (link.origin == base.origin && link.path == base.path + std::string{plain_probe})
        return {"", verdict::good, "URLs in Link and Location headers lead back to the gateway"};

    std::string shown = link.origin + link.path;
    if (shown.ends_with(plain_probe)) shown.resize(shown.size() - plain_probe.size());
    const std::string text = "URLs in " + header + " headers start with " + shown + "/";
    const std::string option = "--public-url " + at.url;
    const bool is_downgrade = "https" + link.origin.substr(4) == base.origin;
    // A gateway can have several addresses, and its links use only one of them.
    if (link.origin == base.origin ? reaches_a_gateway(at, link) : !is_downgrade)
        return {
            "",
            verdict::remark,
            text + "; if clients cannot reach this gateway there, start it with " + option};
    return {
        "",
        verdict::fault,
        text + " instead of " + at.url + "/, so clients cannot follow them",
        {{"streamld", "in the options of streamld serve", option}}};
}

/// Says what the proxy did to the name. Empty if the name arrived unchanged.
std::string name_damage(const std::string& name, const http_client::response& response) {
    const std::optional<std::string> arrived = echoed_text(response);
    if (arrived == name) return {};
    const std::string subject = "the stream name '" + name + "'";
    if (!arrived) {
        const bool is_from_gateway = !http_client::detail_in(response).empty();
        const std::string result = subject + " gets status " + std::to_string(response.status);
        if (response.status != 404 || !is_from_gateway)
            return "the proxy rejects or changes " + percent_encode(name) + " in a path: " + result;
        return (name == "a%2Fb" ? "the proxy decodes paths twice: "
                                : "the proxy decodes %2F to a slash: ") +
               result;
    }
    std::string action = "changes paths";
    if (arrived == percent_decode(name, false))
        action = "decodes paths, so they are decoded twice";
    else if (arrived == percent_encode(name))
        action = "encodes paths a second time (%2F becomes %252F)";
    else if (arrived == "a/b")
        action = "merges slashes";
    return "the proxy " + action + ": " + subject + " arrives as '" + *arrived + "'";
}

} // namespace

finding check_links(const patient& who) {
    const http_client::response response = send_probe(who.at, plain_probe);
    if (!echoed_text(response)) return untested("links", response);
    finding link = judge_link(who.at, "Link", self_link(response));
    finding location = judge_link(who.at, "Location", response.header("location"));
    return location.is > link.is ? location : link;
}

finding check_stream_names(const patient& who) {
    const http_client::response control = send_probe(who.at, plain_probe);
    if (!echoed_text(control)) return untested("stream names", control);
    const std::string prefix = normalize_url(who.at.url).path;
    const cause why = prefix.empty() ? cause::changed_path : cause::changed_prefixed_path;
    for (const std::string name : {"a/b", "a//b", "a%2Fb", "a?b#c d+e"}) {
        const http_client::response response =
            send_probe(who.at, "/doctor/path/" + percent_encode(name));
        const std::string damage = name_damage(name, response);
        if (!damage.empty()) return {"", verdict::fault, damage, cures_of(why, who.proxy, prefix)};
    }
    return {"", verdict::good, "stream names with special characters arrive unchanged"};
}

} // namespace streamld::app::doctor
