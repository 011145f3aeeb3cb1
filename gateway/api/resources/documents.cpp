// The documents, which lie as files in site/documents/: the linked-data terms and shapes of the
// wire (StreamLD core), and the descriptions that clients are generated from, /openapi.json for
// HTTP and /asyncapi.json for what comes live. tests/unit/api/site/ compares these with the routes
// and messages.

#include "api/resources/resources.hpp"
#include "api/site/site.hpp"
#include "base/json_string.hpp"
#include "base/split.hpp"

#include <boost/assert.hpp>

#include <algorithm>

namespace streamld::api {

namespace {

std::string_view document_text(std::string_view name) {
    const auto files = document_files();
    const auto found = std::ranges::find(files, name, &site_file::name);
    BOOST_ASSERT(found != files.end());
    return found->bytes;
}

net::response document(std::string_view content_type, std::string text) {
    net::response answer;
    answer.set("Content-Type", content_type);
    answer.set("Cache-Control", "public, max-age=3600");
    answer.body = std::move(text);
    return answer;
}

/// Puts `value`, as a JSON string, wherever `"{name}"` stands.
void fill_in(std::string& text, std::string_view name, std::string_view value) {
    const std::string mark = "\"{" + std::string{name} + "}\"";
    std::string literal;
    append_json_string(literal, value);
    for (auto at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + literal.size()))
        text.replace(at, mark.size(), literal);
}

/// A description that names this gateway as its clients reach it.
net::response description(const exchange& request, std::string_view name) {
    const std::string url = request.host_url();
    const auto parts = split_url(url).value();
    const bool is_secure = url.starts_with("https");

    std::string text{document_text(name)};
    fill_in(text, "url", url);
    fill_in(text, "host", parts.authority);
    fill_in(text, "path", parts.path.empty() ? "/" : parts.path);
    fill_in(text, "http", is_secure ? "https" : "http");
    fill_in(text, "ws", is_secure ? "wss" : "ws");
    return document("application/json", std::move(text));
}

answer_t get_context(exchange&) {
    co_return document("application/ld+json", std::string{document_text("context.jsonld")});
}

answer_t get_shapes(exchange&) {
    co_return document("text/turtle", std::string{document_text("envelope.ttl")});
}

answer_t describe_requests(exchange& request) {
    co_return description(request, "openapi.json");
}

answer_t describe_messages(exchange& request) {
    co_return description(request, "asyncapi.json");
}

} // namespace

route_list document_routes() {
    return {
        route("GET", "/openapi.json", right::public_, describe_requests),
        route("GET", "/asyncapi.json", right::public_, describe_messages),
        route("GET", "/streamld/context.jsonld", right::public_, get_context),
        route("GET", "/streamld/model/envelope.ttl", right::public_, get_shapes),
    };
}

} // namespace streamld::api
