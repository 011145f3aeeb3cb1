// The embedded files: the dashboard, the examples, the client's modules, the pages of errors, and
// the documents in site/documents/. tests/unit/api/site/ compares those with the routes and
// messages.

#include "api/site/site.hpp"

#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/headers.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/assert.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace streamld::api {

namespace {

// `@` stands for this server's URL.
constexpr std::string_view page_text = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>streamld</title>
<style>
  body { font: 1rem/1.5 system-ui, sans-serif; margin: 3rem auto; max-width: 48rem; padding: 0 1rem }
  pre { background: #8881; padding: 1rem; overflow-x: auto }
  @media (prefers-color-scheme: dark) { body { background: #111; color: #ddd } a { color: #8bf } }
</style>
<h1>streamld</h1>
<p>A durable event gateway. Publish events to a stream, read its history, and subscribe to new events.</p>
<h2>Try it</h2>
<pre>
# subscribe to the stream "orders"; leave it running
curl -N '@/streams/orders/events' -H 'Accept: text/event-stream'

# publish an event, from another terminal
curl '@/streams/orders/events' --json '{"id": 1}'

# read from the beginning
curl '@/streams/orders/events'

# list all streams
curl '@/streams'
</pre>
<h2>Paths</h2>
<ul>
  <li><code>/streams</code>, <code>/streams/{stream}</code>, <code>/streams/{stream}/events</code>,
    <code>/streams/{stream}/events/{number}</code>, <code>/streams/{stream}/consumers/{consumer}</code></li>
  <li><code>/events?stream=a&amp;stream=b</code>: SSE for several streams</li>
  <li><code>/replication</code>: WebSocket</li>
  <li><a href="/openapi.json">/openapi.json</a>, <a href="/asyncapi.json">/asyncapi.json</a>: API descriptions, for generating clients</li>
  <li><a href="/healthz">/healthz</a>, <a href="/readyz">/readyz</a>, <a href="/metrics">/metrics</a></li>
  <li><a href="/streamld/context.jsonld">/streamld/context.jsonld</a>,
    <a href="/streamld/model/envelope.ttl">/streamld/model/envelope.ttl</a></li>
</ul>
</html>
)";

std::string escape_html(std::string_view text) {
    std::string escaped(text);
    constexpr std::pair<const char*, const char*> entities[] = {
        {"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"'", "&#39;"}, {"\"", "&quot;"}};
    for (const auto& [character, entity] : entities)
        boost::replace_all(escaped, character, entity);
    return escaped;
}

/// For a build without the dashboard.
net::response plain_front_page(std::string_view host_url) {
    net::response answer;
    answer.set("Content-Type", "text/html; charset=utf-8");
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'");
    answer.body =
        boost::replace_all_copy(std::string(page_text), "@/", escape_html(host_url) + '/');
    return answer;
}

answer_t explain_problem(exchange& request) {
    const auto* page = find_problem_page(request.names[0]);
    if (page == nullptr) throw problem(kind::unknown_path, "there is no error type with this name");
    net::response answer;
    answer.set("Content-Type", "text/plain; charset=utf-8");
    answer.set("Cache-Control", "public, max-age=3600");
    answer.body.append(page->title)
        .append(" (")
        .append(std::to_string(page->status))
        .append(")\n\n");
    answer.body.append(page->explanation).append("\n\n");
    answer.body.append("Retry: ").append(page->repeat).append(".\n");
    co_return answer;
}

constexpr std::string_view page_policy =
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

/// An example is one file to copy, so it contains its script.
constexpr std::string_view example_policy =
    "default-src 'self'; script-src 'self' 'unsafe-inline'; object-src 'none'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

constexpr std::pair<std::string_view, std::string_view> content_types[] = {
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".mjs", "text/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".svg", "image/svg+xml"},
    {".map", "application/json"},
    {".tgz", "application/gzip"},
};

std::string file_type_of(std::string_view name) {
    for (const auto& [ending, type] : content_types)
        if (name.ends_with(ending)) return std::string(type);
    return "application/octet-stream";
}

/// Compresses the file if the client accepts that, and returns 304 if the client has it.
net::response answer_with(const site_file& file, const exchange& request) {
    const auto preference = negotiate_gzip(joined_header(request.request(), "Accept-Encoding"));
    const bool is_gzipped = !file.gzipped.empty() && preference != gzip_preference::none;
    const auto tag = '"' + std::string(file.hash) + (is_gzipped ? "-gzip\"" : "\"");
    const bool is_known = is_known_to_client(request.request(), tag);

    net::response answer(is_known ? 304 : 200);
    answer.set("ETag", tag);
    if (!file.gzipped.empty()) answer.set("Vary", "Accept-Encoding");
    if (is_known) return answer;
    answer.set("Content-Type", file_type_of(file.name));
    answer.set("X-Content-Type-Options", "nosniff");
    if (is_gzipped) answer.set("Content-Encoding", "gzip");
    answer.is_exact = true;
    answer.body = is_gzipped ? file.gzipped : file.bytes;
    return answer;
}

const site_file* find_site_file(std::string_view name) noexcept {
    const auto files = site_files();
    const auto found = std::ranges::find(files, name, &site_file::name);
    return found == files.end() ? nullptr : &*found;
}

answer_t show_front_page(exchange& request) {
    const auto* file = find_site_file("index.html");
    auto answer =
        file == nullptr ? plain_front_page(request.host_url()) : answer_with(*file, request);
    for (const auto link : description_links)
        answer.set("Link", link);
    if (file == nullptr) co_return answer;
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", std::string(page_policy));
    answer.set("Referrer-Policy", "no-referrer");
    co_return answer;
}

answer_t get_asset(exchange& request) {
    const auto* file = find_site_file("assets/" + request.names[0]);
    if (file == nullptr) throw problem(kind::unknown_path, "there is no file with this name");
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "public, max-age=31536000, immutable"); // Its name has its hash.
    co_return answer;
}

answer_t get_example(exchange& request) {
    const auto* file = find_site_file("examples/" + request.names[0]);
    if (file == nullptr) throw problem(kind::unknown_path, "there is no example with this name");
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", std::string(example_policy));
    answer.set("Referrer-Policy", "no-referrer");
    co_return answer;
}

answer_t get_module(exchange& request) {
    // The path has matched a route, so its encoding is valid.
    const auto path = percent_decode(request.request().path, false).value_or("");
    const auto* file = find_site_file(path.substr(path.rfind('/') + 1));
    if (file == nullptr)
        throw problem(
            kind::unknown_path,
            "this gateway was built without npm, so it does not include the dashboard or the "
            "browser client"
        );
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "no-cache");
    co_return answer;
}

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

route_list site_routes() {
    return {
        route("GET", "/", right::public_, show_front_page),
        route("GET", "/problems/{slug}", right::public_, explain_problem),
        route("GET", "/assets/{file}", right::public_, get_asset).with(trait::ignores_query),
        route("GET", "/examples/{file}", right::public_, get_example).with(trait::ignores_query),
        route("GET", "/streamld/client.js", right::public_, get_module).with(trait::ignores_query),
        route("GET", "/streamld/collection.js", right::public_, get_module)
            .with(trait::ignores_query),
        route("GET", "/streamld/store.js", right::public_, get_module).with(trait::ignores_query),
        route("GET", "/streamld/chart.js", right::public_, get_module).with(trait::ignores_query),
        route("GET", "/streamld/worker.js", right::public_, get_module).with(trait::ignores_query),
        route("GET", "/streamld/client.tgz", right::public_, get_module).with(trait::ignores_query),
        route("GET", "/openapi.json", right::public_, describe_requests),
        route("GET", "/asyncapi.json", right::public_, describe_messages),
        route("GET", "/streamld/context.jsonld", right::public_, get_context),
        route("GET", "/streamld/model/envelope.ttl", right::public_, get_shapes),
    };
}

} // namespace streamld::api
